# Both products read this file. The test replaces the variables. The file provider of Envoy Gateway reads no Services.
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: eg}
spec:
  controllerName: gateway.envoyproxy.io/gatewayclass-controller
  parametersRef: {group: gateway.envoyproxy.io, kind: EnvoyProxy, name: host, namespace: shop}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: EnvoyProxy
metadata: {name: host, namespace: shop}
spec:
  mergeGateways: ${MERGE}
  concurrency: 1
  provider: {type: Host, host: {envoyVersion: ${ENVOY_VERSION}}}
  telemetry: {accessLog: {disable: true}}
---
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: Backend
metadata: {name: grpc, namespace: shop}
spec:
  endpoints: [{ip: {address: ${IP}, port: 9000}}]
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: Backend
metadata: {name: plain, namespace: shop}
spec:
  endpoints: [{hostname: plain.example.com, ip: {address: ${IP}, port: 9000}}]
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: Backend
metadata: {name: unverified, namespace: shop}
spec:
  endpoints: [{ip: {address: ${IP}, port: 9443}}]
  tls: {insecureSkipVerify: true}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: Backend
metadata: {name: verified, namespace: shop}
spec:
  endpoints: [{ip: {address: ${IP}, port: 9443}}]
  tls: {sni: login.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: HTTPRouteFilter
metadata: {name: closed, namespace: shop}
spec:
  directResponse: {statusCode: 410, contentType: text/plain, body: {type: Inline, inline: "page: 100%% closed"}}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: HTTPRouteFilter
metadata: {name: whole, namespace: shop}
spec:
  urlRewrite:
    hostname: {type: Backend}
    path: {type: ReplaceRegexMatch, replaceRegexMatch: {pattern: '^/(\w+)/(.*)$', substitution: '/\2/of/\1'}}
---
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: HTTPRouteFilter
metadata: {name: part, namespace: shop}
spec:
  urlRewrite:
    path: {type: ReplaceRegexMatch, replaceRegexMatch: {pattern: 'ad(m)in', substitution: '\1gmt'}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ca, namespace: shop}
data: {ca.crt: ${CA}}
---
apiVersion: v1
kind: Secret
metadata: {name: tls, namespace: shop}
type: kubernetes.io/tls
data: {tls.crt: ${CERTIFICATE}, tls.key: ${KEY}}
---
apiVersion: v1
kind: Secret
metadata: {name: users, namespace: shop}
data: {.htpasswd: ${USERS}}
---
apiVersion: v1
kind: Secret
metadata: {name: keys, namespace: shop}
data: {robot: ${API_KEY}}
---
apiVersion: v1
kind: Secret
metadata: {name: client, namespace: shop}
data: {client-id: ${CLIENT_ID}, client-secret: ${CLIENT_SECRET}}
---
apiVersion: v1
kind: Secret
metadata: {name: envoy-oidc-hmac, namespace: envoy-gateway-system}
data: {hmac-secret: ${CLIENT_SECRET}}
