apiVersion: v1
kind: ConfigMap
metadata: {namespace: istio-system, name: istio}
data:
  mesh: |
    pathNormalization: {normalization: MERGE_SLASHES}
    extensionProviders:
    - name: authz
      envoyExtAuthzHttp: {service: authz.edge.svc.cluster.local, port: 80, headersToUpstreamOnAllow: [authorization]}
---
apiVersion: v1
kind: Pod
metadata: {namespace: edge, name: istio-ingress, labels: {istio: ingress}}
spec:
  serviceAccountName: istio-ingress
  containers: [{name: main, image: main, ports: [{containerPort: 8080}]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: edge, name: istio-ingress}
spec:
  type: LoadBalancer
  loadBalancerSourceRanges: [192.0.2.0/24]
  selector: {istio: ingress}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: https, port: 443, targetPort: 8443}, {name: tcp, port: 5432}]
---
apiVersion: v1
kind: Pod
metadata: {namespace: shop, name: cart, labels: {app: cart, tier: back}}
spec:
  serviceAccountName: cart
  containers: [{name: main, image: main, ports: [{name: web, containerPort: 8080}, {containerPort: 9090}]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: cart}
spec:
  selector: {app: cart}
  ports: [{name: http, port: 80, targetPort: web}, {name: tcp-db, port: 5432}]
---
apiVersion: v1
kind: Pod
metadata: {namespace: shop, name: stock, labels: {app: stock, tier: back, team: data}}
spec:
  serviceAccountName: stock
  containers: [{name: main, image: main, ports: [{name: web, containerPort: 8080}, {containerPort: 9090}]}]
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: stock}
spec:
  selector: {app: stock}
  ports: [{name: http, port: 80, targetPort: web}, {name: tcp-db, port: 5432}]
