/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Lets netdevsim receive into the buffers of io_uring. netdevsim accepts header split and leases
 * queues, but hands the sender's packet to the stack unchanged. A real adapter writes the payload
 * into a buffer of the queue's page pool, and this file does the same for TCP over IPv4 on a queue
 * that has a memory provider. Other queues are unaffected.
 *
 * build-netdevsim.sh compiles it in place of the driver's netdev.c, which it includes unchanged.
 * Two macros redirect the calls by which the driver registers a device and delivers a packet.
 */
#include <linux/version.h>

#if LINUX_VERSION_CODE < KERNEL_VERSION(7, 1, 0) /* no queue can be leased */
#include "kernel_netdev.c"
#else

#include <linux/dma-mapping.h>
#include <linux/io.h>
#include <linux/ip.h>
#include <linux/netdevice.h>
#include <linux/tcp.h>
#include <net/ip.h>

static int split_register(struct net_device *dev);
static void split_receive(struct napi_struct *napi, struct sk_buff *skb);

#define register_netdevice split_register
#define napi_gro_receive   split_receive
#include "kernel_netdev.c"
#undef register_netdevice
#undef napi_gro_receive

/* The payload that was written into a provider's buffers. With it a test can tell zero-copy
 * receive from io_uring's fallback, which copies. */
static unsigned long split_bytes;
module_param(split_bytes, ulong, 0444);

/* --- queues ------------------------------------------------------------------------------- */

/* Without an IOMMU, the DMA address of a buffer is its physical address. */
static struct device *split_dma_device(struct net_device *dev, int queue)
{
	struct device *parent = dev->dev.parent;

	return dma_coerce_mask_and_coherent(parent, DMA_BIT_MASK(64)) == 0 ? parent : NULL;
}

/* Replaces the page pool of a new queue by one that the provider fills. */
static int split_allocate(
	struct net_device *dev, struct netdev_queue_config *config, void *memory, int queue)
{
	const int rc = nsim_queue_mem_alloc(dev, config, memory, queue);
	struct nsim_rq *rq = ((struct nsim_queue_mem *)memory)->rq;
	struct page_pool *provided;

	if (rc < 0 || !rq || !__netif_get_rx_queue(dev, queue)->mp_params.mp_ops)
		return rc;
	provided = page_pool_create(&(struct page_pool_params){
		.flags = PP_FLAG_DMA_MAP | PP_FLAG_DMA_SYNC_DEV |
			 PP_FLAG_ALLOW_UNREADABLE_NETMEM,
		.netdev = dev,
		.queue_idx = queue,
		.dev = dev->dev.parent,
		.dma_dir = DMA_FROM_DEVICE,
		.max_len = PAGE_SIZE,
		.nid = NUMA_NO_NODE,
	});
	if (IS_ERR(provided)) {
		nsim_queue_mem_free(dev, memory);
		return PTR_ERR(provided);
	}
	page_pool_destroy(rq->page_pool);
	rq->page_pool = provided;
	return 0;
}

static int split_register(struct net_device *dev)
{
	static struct netdev_queue_mgmt_ops ops;

	if (dev->queue_mgmt_ops && !ops.ndo_queue_mem_alloc) {
		ops = *dev->queue_mgmt_ops;
		ops.ndo_queue_mem_alloc = split_allocate;
		ops.ndo_queue_get_dma_dev = split_dma_device;
	}
	if (dev->queue_mgmt_ops)
		dev->queue_mgmt_ops = &ops;
	return register_netdevice(dev);
}

/* --- packets ------------------------------------------------------------------------------ */

/* The offset of the TCP payload; for any other packet its length. */
static unsigned payload_offset(const struct sk_buff *skb)
{
	if (skb->protocol != htons(ETH_P_IP) || ip_hdr(skb)->protocol != IPPROTO_TCP)
		return skb->len;
	return ip_hdrlen(skb) + tcp_hdrlen(skb);
}

/* NULL if the queue has no free buffer: an adapter drops the packet then, too. */
static struct sk_buff *split_packet(
	struct nsim_rq *rq, const struct sk_buff *whole, unsigned at)
{
	struct sk_buff *split = napi_alloc_skb(&rq->napi, ETH_HLEN + at);

	if (!split)
		return NULL;
	skb_mark_for_recycle(split);
	skb_put_data(split, skb_mac_header(whole), ETH_HLEN + at);
	for (int i = 0; at < whole->len; i++) {
		const unsigned size = min_t(unsigned, PAGE_SIZE, whole->len - at);
		const netmem_ref buffer = page_pool_alloc_netmems(rq->page_pool, GFP_ATOMIC);

		if (!buffer) {
			kfree_skb(split);
			return NULL;
		}
		skb_copy_bits(
			whole, at, phys_to_virt(page_pool_get_dma_addr_netmem(buffer)), size);
		skb_add_rx_frag_netmem(split, i, buffer, 0, size, PAGE_SIZE);
		split_bytes += size;
		at += size;
	}
	split->protocol = eth_type_trans(split, rq->napi.dev);
	split->ip_summed = CHECKSUM_UNNECESSARY;
	if (skb_is_gso(whole)) { /* as if the adapter had merged the segments */
		skb_shinfo(split)->gso_size = skb_shinfo(whole)->gso_size;
		skb_shinfo(split)->gso_segs = skb_shinfo(whole)->gso_segs;
		skb_shinfo(split)->gso_type = skb_shinfo(whole)->gso_type;
		skb_partial_csum_set(split, ip_hdrlen(whole), offsetof(struct tcphdr, check));
	}
	return split;
}

static void split_receive(struct napi_struct *napi, struct sk_buff *skb)
{
	struct nsim_rq *rq = container_of(napi, struct nsim_rq, napi);

	if (page_pool_is_unreadable(rq->page_pool) && payload_offset(skb) < skb->len) {
		struct sk_buff *whole = skb;

		skb = split_packet(rq, whole, payload_offset(whole));
		consume_skb(whole);
	}
	if (skb)
		napi_gro_receive(napi, skb);
}

#endif
