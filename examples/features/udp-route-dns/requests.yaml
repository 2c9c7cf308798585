# A UDPRoute and a TCPRoute expose a DNS server on one port number. The commands to try it are in routes.yaml.
apiVersion: features.aether.io/v1
kind: Requests
# test/component/layer4 runs this example with dnsmasq.
features: [UDPRoute]
statuses:
- object: Gateway/default/edge
  listener: dns
  attachedRoutes: 1
  supportedKinds: [UDPRoute]
  conditions: {Programmed: True Programmed}
- object: Gateway/default/edge
  listener: dns-tcp
  attachedRoutes: 1
  conditions: {Programmed: True Programmed}
