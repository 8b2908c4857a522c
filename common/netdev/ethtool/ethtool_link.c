/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The text has the numbers of struct ethtool_link_settings (linux/ethtool.h) in hexadecimal: autoneg, speed, duplex, and
 * with autonegotiation the modes that are advertised instead of speed and duplex. The kernel says how many words a mask has
 * if it is asked with none.
 */
#include "common/netdev/ethtool/ethtool_link.h"

#include <errno.h>
#include <linux/ethtool.h>
#include <stdlib.h>
#include <string.h>

#include "common/netdev/ethtool/ethtool.h"

#define MASK_WORDS 127 /* link_mode_masks_nwords is a signed byte */

/* Behind the head are three masks: supported, advertised, advertised by the other end. */
union settings {
	struct ethtool_link_settings head;
	uint32_t words[sizeof(struct ethtool_link_settings) / sizeof(uint32_t) + 3 * MASK_WORDS];
};

static int get(struct nl *nl, const char *name, union settings *ret)
{
	*ret = (union settings){.head.cmd = ETHTOOL_GLINKSETTINGS};
	if (ethtool_call(nl, name, ret) < 0)
		return -1;
	ret->head.link_mode_masks_nwords = (int8_t)-ret->head.link_mode_masks_nwords;
	if (ret->head.link_mode_masks_nwords <= 0) {
		errno = EPROTO;
		return -1;
	}
	ret->head.cmd = ETHTOOL_GLINKSETTINGS;
	return ethtool_call(nl, name, ret);
}

static uint32_t *advertised(union settings *s)
{
	return s->head.link_mode_masks + s->head.link_mode_masks_nwords;
}

static char *format(union settings *s)
{
	struct buf text = BUF_INIT;

	if (!s->head.autoneg) {
		buf_printf(&text, "0 %x %x", s->head.speed, s->head.duplex);
		return buf_take(&text);
	}
	buf_printf(&text, "%x 0 0", s->head.autoneg);
	for (int i = 0; i < s->head.link_mode_masks_nwords; i++)
		buf_printf(&text, " %x", advertised(s)[i]);
	return buf_take(&text);
}

char *ethtool_link_read(struct nl *nl, const char *name)
{
	union settings s;

	if (get(nl, name, &s) < 0 || (!s.head.autoneg && s.head.speed == (uint32_t)SPEED_UNKNOWN))
		return NULL;
	return format(&s);
}

/* Some drivers refuse a request for autonegotiation that also has another duplex than the present one. */
static void parse(const char *text, union settings *s)
{
	char *at;
	uint32_t speed;
	uint8_t duplex;

	s->head.autoneg = (uint8_t)strtoul(text, &at, 16);
	speed = (uint32_t)strtoul(at, &at, 16);
	duplex = (uint8_t)strtoul(at, &at, 16);
	if (!s->head.autoneg) {
		s->head.speed = speed;
		s->head.duplex = duplex;
		return;
	}
	for (int i = 0; i < s->head.link_mode_masks_nwords; i++)
		advertised(s)[i] = (uint32_t)strtoul(at, &at, 16);
}

int ethtool_link_restore(struct nl *nl, const char *name, const char *text, struct err *err)
{
	cleanup_free char *now = NULL;
	union settings s;

	if (get(nl, name, &s) < 0)
		return err_errno(err, errno, "reading speed and duplex of link '%s'", name);
	now = format(&s);
	if (strcmp(now, text) == 0)
		return 0;
	parse(text, &s);
	s.head.cmd = ETHTOOL_SLINKSETTINGS;
	if (ethtool_call(nl, name, &s) < 0)
		return err_errno(err, errno, "setting speed and duplex of link '%s' as before", name);
	return 0;
}
