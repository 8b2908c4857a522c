# SPDX-License-Identifier: Apache-2.0
# A pod receives UDP port 9000 by AF_XDP, on a receive queue of its own. Any pod network will do.
# Replace worker-8 with your node, and ens3f0 with your NIC. The node needs Linux 7.1, a NIC driver
# that can lease queues, and n-tuple rules (ethtool -K ens3f0 ntuple on).
# See docs/receive-queues.md.
#
#   kubectl logs -f af-xdp-receiver
#   echo hello | nc -u POD-ADDRESS 9000     # on another node
#
# Both pods mount a directory of the node, so the namespace must allow the
# Pod Security Standard "privileged".
apiVersion: cilium.io/v2alpha1
kind: CiliumNetworkDriverNodeConfig
metadata:
  name: worker-8 # the name of the node
spec:
  deviceManagerConfigs:
    rxQueue:
      enabled: true
      ifaces:
        - ifName: ens3f0
          count: 1 # one queue for each pod
  pools:
    - name: af-xdp
      filter:
        deviceManagers:
          - rxQueue
---
apiVersion: resource.k8s.io/v1
kind: DeviceClass
metadata:
  name: af-xdp.networkdriver.cilium.io
spec:
  selectors:
    - cel:
        expression: >-
          device.driver == "networkdriver.cilium.io" &&
          device.attributes["networkdriver.cilium.io"].pool == "af-xdp"
---
apiVersion: resource.k8s.io/v1
kind: ResourceClaimTemplate
metadata:
  name: af-xdp
spec:
  spec:
    devices:
      requests:
        - name: queue
          exactly:
            deviceClassName: af-xdp.networkdriver.cilium.io
      config:
        - requests: [queue]
          opaque:
            driver: networkdriver.cilium.io
            parameters:
              rxQueue:
                netkit: true # the pod gets the interface rxq0, which leases the queue
                podEndpoint:
                  port: 9000
                  protocol: UDP
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: af-xdp
data:
  agent.py: |
    """agent.py ADAPTER SOCKET: redirects the packets of leased queues to the pods' AF_XDP sockets.

    A pod sends its socket, with the index of its interface and the queue's number there. The
    kernel says which namespace the socket is of, and which queue of the adapter that interface
    has leased, so a pod can name only its own queues. The XDP program ends with this process.
    """

    import contextlib
    import ctypes
    import fcntl
    import os
    import select
    import signal
    import socket
    import struct
    import sys

    MAX_QUEUES, MAX_WAITING = 4096, 64
    SIOCGSKNS = 0x894C
    # linux/bpf.h
    SYS_BPF = {"x86_64": 321, "aarch64": 280}[os.uname().machine]
    MAP_CREATE, MAP_UPDATE, PROG_LOAD, LINK_CREATE = 0, 2, 5, 28
    XSKMAP, PROG_TYPE_XDP, ATTACH_XDP, XDP_PASS, REDIRECT_MAP = 17, 6, 37, 2, 51
    # linux/netlink.h, genetlink.h, rtnetlink.h, net_namespace.h, netdev.h
    ROUTE, GENERIC, REQUEST, ACK, DUMP, ERROR, DONE = 0, 16, 1, 4, 0x300, 2, 3
    CONTROL, GET_FAMILY, FAMILY_ID, FAMILY_NAME = 16, 3, 1, 2
    GET_NSID, NSID, NSID_FD = 90, 1, 3
    QUEUE_GET, QUEUE_ID, QUEUE_IFINDEX, QUEUE_LEASE = 10, 1, 2, 8
    LEASE_IFINDEX, LEASE_QUEUE, LEASE_NSID = 1, 2, 3

    libc = ctypes.CDLL(None, use_errno=True)


    def bpf(command, form, *values):
        attr = struct.pack(form, *values)
        result = libc.syscall(SYS_BPF, command, attr, len(attr))
        if result < 0:
            raise OSError(ctypes.get_errno(), f"bpf({command}): {os.strerror(ctypes.get_errno())}")
        return result


    class Program:
        """return bpf_redirect_map(&sockets, ctx->rx_queue_index, XDP_PASS);"""

        def __init__(self):
            self.sockets = bpf(MAP_CREATE, "=4I", XSKMAP, 4, 4, MAX_QUEUES)
            instructions = [
                (0x61, 0x12, 16, 0),  # r2 = ctx->rx_queue_index
                (0x18, 0x11, 0, self.sockets),  # r1 = &sockets, in two instructions
                (0, 0, 0, 0),
                (0xB7, 0x03, 0, XDP_PASS),  # r3: the result for a queue without a socket
                (0x85, 0, 0, REDIRECT_MAP),  # call
                (0x95, 0, 0, 0),  # exit
            ]
            code = b"".join(struct.pack("=BBhi", *each) for each in instructions)
            buffers = [ctypes.create_string_buffer(each) for each in (code, b"Apache-2.0")]
            where = map(ctypes.addressof, buffers)
            self.fd = bpf(PROG_LOAD, "=IIQQ", PROG_TYPE_XDP, len(instructions), *where)
            self.ifindex = self.link = None

        def attach(self, ifindex):
            """An adapter that was lost returns with another index, and without the program."""
            if ifindex != self.ifindex:
                link = bpf(LINK_CREATE, "=III", self.fd, ifindex, ATTACH_XDP)
                if self.link is not None:
                    os.close(self.link)
                self.ifindex, self.link = ifindex, link

        def redirect(self, queue, xsk):
            """The kernel removes the entry when the pod closes its socket."""
            entry = ctypes.c_uint32(queue), ctypes.c_uint32(xsk)
            bpf(MAP_UPDATE, "=I4xQQ", self.sockets, *map(ctypes.addressof, entry))


    def netlink(protocol, kind, flags, head, attribute, value):
        """Sends a request with one attribute. Yields the attributes of each answer."""
        body = head + struct.pack("=HH", 4 + len(value), attribute) + value
        with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, protocol) as kernel:
            kernel.send(struct.pack("=IHHII", 16 + len(body), kind, REQUEST | flags, 1, 0) + body)
            while data := kernel.recv(1 << 16):
                while data:
                    length, kind, status = struct.unpack_from("=IH10xi", data)
                    if kind in (ERROR, DONE):
                        if status:
                            raise OSError(-status, os.strerror(-status))
                        return
                    yield attributes(data[20:length])
                    data = data[(length + 3) & ~3 :]


    def attributes(data):
        found = {}
        while data:
            length, kind = struct.unpack_from("=HH", data)
            found[kind & 0x3FFF] = data[4:length]
            data = data[(length + 3) & ~3 :]
        return found


    def number(data):
        return int.from_bytes(data, sys.byteorder)


    def leases(ifindex):
        """{(namespace, interface, queue) in a pod: queue of the adapter}"""
        head = struct.pack("=BBxx", GET_FAMILY, 1)
        (family,) = netlink(GENERIC, CONTROL, ACK, head, FAMILY_NAME, b"netdev\0\0")
        request = struct.pack("=BBxx", QUEUE_GET, 1), QUEUE_IFINDEX, struct.pack("=I", ifindex)
        found = {}
        for queue in netlink(GENERIC, number(family[FAMILY_ID]), DUMP, *request):
            lease = attributes(queue.get(QUEUE_LEASE, b""))
            if LEASE_NSID in lease:
                in_pod = attributes(lease[LEASE_QUEUE])[QUEUE_ID]
                holder = lease[LEASE_NSID], lease[LEASE_IFINDEX], in_pod
                found[tuple(map(number, holder))] = number(queue[QUEUE_ID])
        return found


    def namespace_of(xsk):
        """The node's number for the network namespace of a socket."""
        with open(fcntl.ioctl(xsk, SIOCGSKNS), "rb") as namespace:
            fd = struct.pack("=I", namespace.fileno())
            (answer,) = netlink(ROUTE, GET_NSID, ACK, bytes(4), NSID_FD, fd)
        return number(answer[NSID])


    def take_socket(pod, program, adapter):
        """Returns the adapter's queue. An open descriptor would keep the pod's namespace alive."""
        request, fds, _, _ = socket.recv_fds(pod, 8, 1)
        try:
            if len(request) != 8 or len(fds) != 1:
                raise OSError("expected an interface, a queue and a socket")
            ifindex = socket.if_nametoindex(adapter)
            queue = leases(ifindex).get((namespace_of(fds[0]), *struct.unpack("=II", request)))
            if queue is None:
                raise OSError(f"this queue is not leased from {adapter} to the socket's pod")
            program.attach(ifindex)
            program.redirect(queue, fds[0])
            return queue
        finally:
            for fd in fds:
                os.close(fd)


    def main(adapter, path):
        program = Program()
        program.attach(socket.if_nametoindex(adapter))
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)
        server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        server.bind(path)
        os.chmod(path, 0o666)
        server.listen()
        print(f"the XDP program is on {adapter}")
        waiting = []
        served = {}  # queue -> connection; the pod sees it close when the agent ends
        while True:
            ready, *_ = select.select([*waiting, server], [], [])[0]
            if ready is server:
                waiting.append(server.accept()[0])
                if len(waiting) > MAX_WAITING:
                    waiting.pop(0).close()
                continue
            waiting.remove(ready)
            try:
                queue = take_socket(ready, program, adapter)
                ready.send(b"ok")
            except OSError as error:
                print(f"refused a socket: {error}")
                with ready, contextlib.suppress(OSError):
                    ready.send(str(error).encode())
                continue
            print(f"queue {queue} of {adapter} goes to a pod's socket")
            if queue in served:
                served[queue].close()
            served[queue] = ready


    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    main(*sys.argv[1:])
  receiver.py: |
    """receiver.py METADATA SOCKET: prints the UDP datagrams that arrive on the pod's queue.

    It starts over when the agent restarts or the adapter is lost. A program for production uses
    libxdp, which also has the memory barriers that the rings need under load.
    """

    import contextlib
    import ctypes
    import json
    import mmap
    import os
    import select
    import signal
    import socket
    import struct
    import sys
    import time

    FRAMES, FRAME_BYTES = 128, 4096
    # linux/if_xdp.h
    AF_XDP, SOL_XDP = 44, 283
    MMAP_OFFSETS, RX_RING, UMEM_REG, FILL_RING, COMPLETION_RING, OPTIONS = 1, 2, 4, 5, 6, 8
    RX_RING_AT, FILL_RING_AT = 0, 0x100000000

    libc = ctypes.CDLL(None, use_errno=True)


    class Ring:
        """A ring that is shared with the kernel. form: that of an entry."""

        def __init__(self, xsk, at, offsets, form):
            self.producer, self.consumer, self.entries, _ = offsets
            self.entry = struct.Struct(form)
            self.memory = mmap.mmap(xsk.fileno(), self.entries + FRAMES * self.entry.size, offset=at)

        def close(self):
            self.memory.close()

        def _count(self, counter):
            return struct.unpack_from("I", self.memory, counter)[0]

        def _advance(self, counter):
            with memoryview(self.memory).cast("I") as words:  # one store, which is atomic
                words[counter // 4] = (words[counter // 4] + 1) & 0xFFFFFFFF

        def _place(self, counter):
            return self.entries + self._count(counter) % FRAMES * self.entry.size

        def put(self, *values):
            self.entry.pack_into(self.memory, self._place(self.producer), *values)
            self._advance(self.producer)

        def take_all(self):
            while self._count(self.consumer) != self._count(self.producer):
                yield self.entry.unpack_from(self.memory, self._place(self.consumer))
                self._advance(self.consumer)


    def bind(stack, ifindex, queue):
        """Returns an AF_XDP socket, the memory of its frames, and its two rings."""
        frames = stack.enter_context(mmap.mmap(-1, FRAMES * FRAME_BYTES, flags=mmap.MAP_PRIVATE))
        xsk = stack.enter_context(socket.socket(AF_XDP, socket.SOCK_RAW))
        start = ctypes.addressof(ctypes.c_char.from_buffer(frames))
        xsk.setsockopt(SOL_XDP, UMEM_REG, struct.pack("=QQII", start, len(frames), FRAME_BYTES, 0))
        for ring in RX_RING, FILL_RING, COMPLETION_RING:
            xsk.setsockopt(SOL_XDP, ring, FRAMES)
        offsets = struct.unpack("=16Q", xsk.getsockopt(SOL_XDP, MMAP_OFFSETS, 128))
        rings = (RX_RING_AT, offsets[:4], "=QI4x"), (FILL_RING_AT, offsets[8:12], "=Q")
        received, fill = (stack.enter_context(contextlib.closing(Ring(xsk, *r))) for r in rings)
        for address in range(0, len(frames), FRAME_BYTES):
            fill.put(address)
        # without flags: zero-copy mode if the adapter has it, or else copy mode
        if libc.bind(xsk.fileno(), struct.pack("=HHIII", AF_XDP, 0, ifindex, queue, 0), 16) < 0:
            raise OSError(ctypes.get_errno(), f"bind: {os.strerror(ctypes.get_errno())}")
        return xsk, frames, received, fill


    def payload_of(frame):
        """Of UDP in IPv4 or IPv6, without a VLAN tag or extension headers."""
        udp = frame[14 + (frame[14] & 15) * 4 :] if frame[12:14] == b"\x08\x00" else frame[54:]
        return udp[8 : int.from_bytes(udp[4:6], "big")]


    def receive(stack, interface, queue, path):
        ifindex = socket.if_nametoindex(interface)
        agent = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
        xsk, frames, received, fill = bind(stack, ifindex, queue)
        agent.connect(path)
        socket.send_fds(agent, [struct.pack("=II", ifindex, queue)], [xsk.fileno()])
        if (answer := agent.recv(256)) != b"ok":
            raise OSError(f"the agent refuses: {answer.decode()}")
        mode = "zero-copy" if xsk.getsockopt(SOL_XDP, OPTIONS) & 1 else "copy"
        print(f"receiving on queue {queue} of {interface} in {mode} mode")
        # the kernel does not wake a socket whose interface is deleted, so it is asked each second
        while agent not in select.select([xsk, agent], [], [], 1)[0]:
            for address, size in received.take_all():
                print(f"{size} bytes: {payload_of(frames[address : address + size])}")
                fill.put(address - address % FRAME_BYTES)
            if error := xsk.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                raise OSError(error, os.strerror(error))
        raise OSError("the agent has ended")


    def main(metadata, path):
        with open(metadata, encoding="utf-8") as file:  # one object for each API version; read the first
            (device,) = json.JSONDecoder().raw_decode(file.read())[0]["requests"][0]["devices"]
        interface = device["networkData"]["interfaceName"]
        while True:
            try:
                with contextlib.ExitStack() as stack:
                    receive(stack, interface, device["attributes"]["rxQueueID"]["int"], path)
            except OSError as error:
                print(f"{error}; trying again")
                time.sleep(1)


    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    main(*sys.argv[1:])
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: af-xdp-agent
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: af-xdp-agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: af-xdp-agent
    spec:
      nodeSelector:
        kubernetes.io/hostname: worker-8 # the nodes that offer queues
      hostNetwork: true
      automountServiceAccountToken: false
      containers:
        - name: agent
          image: python:3-slim
          command: [python3, -u, /scripts/agent.py, ens3f0, /run/af-xdp/agent.sock]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
              add: [BPF, NET_ADMIN]
            seccompProfile:
              type: RuntimeDefault
          volumeMounts:
            - name: scripts
              mountPath: /scripts
            - name: agent
              mountPath: /run/af-xdp
      volumes:
        - name: scripts
          configMap:
            name: af-xdp
        - name: agent
          hostPath:
            path: /run/af-xdp
            type: DirectoryOrCreate
---
apiVersion: v1
kind: Pod
metadata:
  name: af-xdp-receiver
spec:
  automountServiceAccountToken: false
  resourceClaims:
    - name: queue
      resourceClaimTemplateName: af-xdp
  containers:
    - name: receiver
      image: python:3-slim
      command:
        - python3
        - -u
        - /scripts/receiver.py
        - /var/run/kubernetes.io/dra-device-attributes/resourceclaimtemplates/queue/queue/networkdriver.cilium.io-metadata.json
        - /run/af-xdp/agent.sock
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop: [ALL]
          add: [NET_RAW]
        seccompProfile:
          type: RuntimeDefault
      resources:
        claims:
          - name: queue
      volumeMounts:
        - name: scripts
          mountPath: /scripts
        - name: agent
          mountPath: /run/af-xdp
          readOnly: true # so that the pod cannot replace the agent's socket
  volumes:
    - name: scripts
      configMap:
        name: af-xdp
    - name: agent
      hostPath:
        path: /run/af-xdp
        type: DirectoryOrCreate
