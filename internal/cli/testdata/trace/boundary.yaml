apiVersion: v1
kind: Namespace
metadata: {name: shop, labels: {aether.io/managed: "true"}}
---
apiVersion: v1
kind: Pod
metadata: {name: web, namespace: shop}
spec: {containers: [{name: app}]}
---
apiVersion: v1
kind: Pod
metadata: {name: scraper, namespace: shop, labels: {app: scraper}}
spec: {containers: [{name: app}]}
---
apiVersion: v1
kind: Pod
metadata: {name: bare, namespace: shop, labels: {aether.io/managed: "false"}}
spec: {containers: [{name: app}]}
status: {podIP: 10.0.0.9, podIPs: [{ip: 10.0.0.9}]}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec: {clusterIP: 10.96.0.7, ports: [{name: db, port: 5432}, {name: pool, port: 6432}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, namespace: shop, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{name: db, port: 25060}, {name: pool, port: 25061}]
endpoints: [{addresses: [203.0.113.7]}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: default, namespace: shop}
spec: {podSelector: {}}
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: scraper, namespace: shop}
spec:
  podSelector: {matchLabels: {app: scraper}}
  allowClusterPods: true
  checkServiceEndpoints: true
  allow: [{cidrs: [203.0.113.0/24], ports: [25061]}]
