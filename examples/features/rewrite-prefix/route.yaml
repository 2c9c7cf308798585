# Each host tests one row of the table in the documentation of HTTPPathModifier.replacePrefixMatch.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t0
spec:
  parentRefs:
  - name: web
  hostnames:
  - t0.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t1
spec:
  parentRefs:
  - name: web
  hostnames:
  - t1.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz/"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t2
spec:
  parentRefs:
  - name: web
  hostnames:
  - t2.example.com
  rules:
  - matches: [{path: {value: /foo/}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t3
spec:
  parentRefs:
  - name: web
  hostnames:
  - t3.example.com
  rules:
  - matches: [{path: {value: /foo/}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz/"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t4
spec:
  parentRefs:
  - name: web
  hostnames:
  - t4.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t5
spec:
  parentRefs:
  - name: web
  hostnames:
  - t5.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/xyz"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t6
spec:
  parentRefs:
  - name: web
  hostnames:
  - t6.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: ""}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t7
spec:
  parentRefs:
  - name: web
  hostnames:
  - t7.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: ""}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t8
spec:
  parentRefs:
  - name: web
  hostnames:
  - t8.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: ""}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t9
spec:
  parentRefs:
  - name: web
  hostnames:
  - t9.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/"}}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: t10
spec:
  parentRefs:
  - name: web
  hostnames:
  - t10.example.com
  rules:
  - matches: [{path: {value: /foo}}]
    filters:
    - type: URLRewrite
      urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: "/"}}
    backendRefs: [{name: shop, port: 80}]
