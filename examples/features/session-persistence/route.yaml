# On a cluster, sessionPersistence needs the experimental CRDs of the Gateway API.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  - "*.shop.example.com"
  rules:
  - backendRefs: [{name: new, port: 80}]
  - matches: [{path: {value: /cart}}]
    sessionPersistence: {sessionName: cart}
    # New sessions go to one Service, and existing sessions stay on the other.
    backendRefs:
    - {name: old, port: 80, weight: 0}
    - {name: new, port: 80}
  - matches: [{path: {value: /account/orders}}, {path: {value: /account/profile}}]
    sessionPersistence: {sessionName: account}
    backendRefs: [{name: new, port: 80}]
  - matches: [{path: {value: /api}}]
    sessionPersistence: {type: Header, sessionName: X-Session}
    backendRefs: [{name: new, port: 80}]
