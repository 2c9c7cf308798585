# A second version of the application in examples/kubernetes. It responds with its pod name.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop-v2
spec:
  selector:
    matchLabels: {app: shop-v2}
  template:
    metadata:
      labels: {app: shop-v2}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: shop-v2
        image: docker.io/hashicorp/http-echo:1.0.0
        env:
        - name: ECHO_TEXT
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        ports:
        - containerPort: 5678
        readinessProbe:
          httpGet: {path: /health, port: 5678}
          periodSeconds: 1
        resources:
          requests: {cpu: 10m, memory: 16Mi}
          limits: {memory: 64Mi}
        securityContext:
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata:
  name: shop-v2
spec:
  selector: {app: shop-v2}
  ports:
  - port: 80
    targetPort: 5678
