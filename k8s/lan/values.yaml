# SPDX-License-Identifier: Apache-2.0
# Values of the chart: a macvlan on each node's uplink. Put in your LAN's subnet, and a range that its DHCP server does not give out.
networks:
  - name: lan
    subnet: 192.168.1.0/24
    range: 192.168.1.100-192.168.1.199
