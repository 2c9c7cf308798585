apiVersion: v1
kind: Service
metadata:
  name: dns
spec:
  ports:
  - {name: udp, protocol: UDP, port: 53}
  - {name: tcp, protocol: TCP, port: 53}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: dns
  labels: {kubernetes.io/service-name: dns}
addressType: IPv4
ports:
- {name: udp, protocol: UDP, port: 18053}
- {name: tcp, protocol: TCP, port: 18053}
endpoints:
- addresses: [127.0.0.1]
