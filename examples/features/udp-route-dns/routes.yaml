# To try this example, start a DNS server instead of tools/backends:
#
#   dnsmasq --no-daemon --conf-file= --no-resolv --bind-interfaces --listen-address=127.0.0.1 --port=18053 \
#     --host-record=shop.example.com,192.0.2.7
#   bin/aetherctl standalone examples/features/udp-route-dns
#   dig @127.0.0.1 -p 8053 shop.example.com
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata:
  name: dns
spec:
  parentRefs:
  - {name: edge, sectionName: dns}
  rules:
  - backendRefs: [{name: dns, port: 53}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: dns
spec:
  parentRefs:
  - {name: edge, sectionName: dns-tcp}
  rules:
  - backendRefs: [{name: dns, port: 53}]
