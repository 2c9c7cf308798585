# The Gateway API project's echo server in gRPC mode. It supports server reflection.
# On OpenShift, remove runAsUser.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: grpc-echo
spec:
  selector:
    matchLabels: {app: grpc-echo}
  template:
    metadata:
      labels: {app: grpc-echo}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: grpc-echo
        image: registry.k8s.io/gateway-api/echo-basic:v1.5.1
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef: {fieldPath: metadata.name}
        - {name: GRPC_ECHO_SERVER, value: "1"}
        ports:
        - containerPort: 3000
        readinessProbe:
          tcpSocket: {port: 3000}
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
  name: grpc-echo
spec:
  selector: {app: grpc-echo}
  ports:
  - port: 9000
    targetPort: 3000
