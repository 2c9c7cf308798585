# Each word that starts with the name of a yellow songbird is a secret. Several objects are invalid on
# purpose, so that statuses, findings and logs repeat their values.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: secure
  annotations:
    example.com/api-key: CanaryAnnotation
    kubectl.kubernetes.io/last-applied-configuration: '{"spec":{"note":"CanaryLastApplied"}}'
spec:
  gatewayClassName: coxswain
  infrastructure: {annotations: {example.com/token: CanaryInfrastructure}}
  listeners:
  - {name: https, protocol: HTTPS, port: 8081, tls: {certificateRefs: [{name: certificate}], options: {example.com/pin: CanaryTLSOption}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: headers}
spec:
  parentRefs: [{name: web}]
  hostnames: [headers.example.com]
  rules:
  - matches:
    - path: {value: /orders}
      headers: [{name: X-Api-Key, value: CanaryHeaderMatch}, {name: Cookie, value: session=CanaryCookieMatch}]
      queryParams: [{name: key, value: CanaryQueryMatch}]
    filters:
    - type: RequestHeaderModifier
      requestHeaderModifier: {set: [{name: Authorization, value: Token CanaryRequestHeader}]}
    - type: ResponseHeaderModifier
      responseHeaderModifier: {add: [{name: X-Debug, value: CanaryResponseHeader}]}
    backendRefs: [{name: shop, port: 80}]
  - matches: [{headers: [{name: X-Api-Key, type: RegularExpression, value: "(CanaryExpression"}]}]
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: mistyped}
spec:
  parentRefs: [{name: web}]
  password: CanaryUnknownField
  rules:
  - filters:
    - type: RequestHeaderModifier
      requestHeaderModifier:
        add: ["X-Api-Key: CanaryWrongType"]
        set:
        - {name: "X-Api-Key: CanaryHeaderName", value: CanaryBeforeComma,CanaryAfterComma}
        - {name: X-Other, value:CanaryWithoutSpace}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: direct}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: direct}]
  directResponse: {statusCode: 200, body: CanaryBody}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: login}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: login}]
  oidc:
    issuer: https://127.0.0.1:1/oidc
    clientID: CanaryClientID
    secretRef: {name: client}
    authorizationParameters: {hint: CanaryLoginParameter}
---
{apiVersion: v1, kind: Secret, metadata: {name: client}, stringData: {client-secret: CanaryClientSecret}}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: external}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: direct}]
  external: {protocol: HTTP, url: "http://ann:CanaryURLPassword@127.0.0.1:1/check?key=CanaryURLQuery"}
---
{apiVersion: v1, kind: Secret, metadata: {name: not-base64}, data: {password: CanaryInvalidData!}}
---
{apiVersion: v1, kind: Secret, metadata: {name: not-a-key}, type: kubernetes.io/tls, stringData: {tls.crt: CanaryCertificate, tls.key: CanaryInvalidKey}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {ca.crt: CanaryConfigMap}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: nginx}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: nginx}
spec:
  gatewayRef: {name: web}
  dialect: IngressNginx
  commonSnippet: 'more_set_headers "X-Common: CanaryCommonSnippet";'
  defaultAnnotations: {auth-realm: CanaryDefaultAnnotation}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: legacy
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 8m
    nginx.ingress.kubernetes.io/auth-url: ftp://ann:CanaryAuthURL@127.0.0.1:1/CanaryAuthPath
    nginx.ingress.kubernetes.io/canary-by-header-value: CanaryHeaderValue
    nginx.ingress.kubernetes.io/server-snippet: if (CanaryCondition = 1) { return 403; }
    nginx.ingress.kubernetes.io/configuration-snippet: |
      proxy_set_header X-Api-Key CanarySnippet;
      proxy_set_header X-Password pa$CanaryVariable;
      CanaryDirective on;
spec:
  ingressClassName: nginx
  rules:
  - host: legacy.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]}
---
{apiVersion: v1, kind: Service, metadata: {name: unrelated}, spec: {ports: [{port: 80}]}}
