# A listener reports unsupported route kinds in its status and still serves the supported ones.
apiVersion: features.aether.io/v1
kind: Requests
features: [Gateway, GatewayPort8080]
requests:
- name: the supported kind is served
  send: GET http://shop.example.com/
  expect: {backend: shop}
statuses:
- object: Gateway/default/web
  listener: http
  attachedRoutes: 1
  supportedKinds: [HTTPRoute]
  conditions:
    Accepted: True Accepted
    ResolvedRefs: False InvalidRouteKinds
