apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {namespace: shop, name: web}
spec:
  selector: {istio: ingress}
  servers:
  - {port: {number: 80, protocol: HTTP}, hosts: ["*"], tls: {httpsRedirect: true}}
  - port: {number: 443, protocol: HTTPS}
    hosts: [./shop.example.com]
    tls: {mode: MUTUAL, credentialName: shop, minProtocolVersion: TLSV1_3}
  - {port: {number: 443, protocol: TLS}, hosts: [db.example.com], tls: {mode: PASSTHROUGH}}
  - {port: {number: 5432, protocol: TCP}, hosts: ["*"]}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {namespace: shop, name: shop}
spec:
  hosts: [shop.example.com]
  gateways: [web]
  http:
  - match: [{uri: {exact: /old}}]
    redirect: {uri: /new}
  - name: api
    match: [{uri: {prefix: /api/}}]
    rewrite: {uriRegexRewrite: {match: "^/api/(.*)$", rewrite: /v1/\1}}
    timeout: 90.5s
    retries: {attempts: 3, perTryTimeout: 0.25s, retryOn: "gateway-error,409"}
    corsPolicy: {allowOrigins: [{exact: "https://app.example.com"}], maxAge: 1h}
    route: [{destination: {host: cart, port: {number: 80}}}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {namespace: shop, name: db}
spec:
  hosts: [db.example.com]
  gateways: [web]
  tls: [{match: [{sniHosts: [db.example.com]}], route: [{destination: {host: stock, port: {number: 5432}}}]}]
  tcp: [{route: [{destination: {host: stock}}]}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {namespace: shop, name: pay}
spec:
  host: pay
  trafficPolicy: {tls: {mode: SIMPLE, sni: pay.example.com}}
---
apiVersion: networking.istio.io/v1alpha3
kind: EnvoyFilter
metadata: {namespace: edge, name: proxy-protocol}
spec:
  configPatches: [{applyTo: LISTENER_FILTER, patch: {operation: INSERT_FIRST, value: {name: proxy_protocol}}}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {namespace: shop, name: from-gateway}
spec:
  selector: {matchLabels: {app: cart}}
  rules: [{from: [{source: {principals: [cluster.local/ns/edge/sa/istio-ingress]}}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: office, name: admin}
spec:
  gatewayClassName: istio
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: office, name: admin}
spec:
  parentRefs: [{name: admin}]
  rules: [{backendRefs: [{name: admin, port: 80}]}]
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {namespace: office, name: staff}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: admin}]
  jwtRules: [{issuer: "http://dex.office.svc:5556", outputClaimToHeaders: [{claim: user.mail, header: X-Mail}]}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {namespace: office, name: staff}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: admin}]
  rules: [{from: [{source: {requestPrincipals: ["*"]}}]}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {namespace: office, name: login}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: admin}]
  action: CUSTOM
  provider: {name: authz}
  rules: [{}]
