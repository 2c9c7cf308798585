---
apiVersion: v1
automountServiceAccountToken: false
kind: ServiceAccount
metadata:
  annotations:
    config.aether.io/gateway: shop/web
    note: "n"
  labels:
    app.kubernetes.io/component: dedicated-proxy
    app.kubernetes.io/managed-by: aether-controller
    gateway.networking.k8s.io/gateway-class-name: coxswain
    gateway.networking.k8s.io/gateway-name: web
    team: shop
  name: web-coxswain
  namespace: shop
  ownerReferences:
  - apiVersion: gateway.networking.k8s.io/v1
    controller: true
    kind: Gateway
    name: web
    uid: 11111111-2222-3333-4444-555555555555
---
apiVersion: apps/v1
kind: Deployment
metadata:
  annotations:
    config.aether.io/gateway: shop/web
    note: "n"
  labels:
    app.kubernetes.io/component: dedicated-proxy
    app.kubernetes.io/managed-by: aether-controller
    gateway.networking.k8s.io/gateway-class-name: coxswain
    gateway.networking.k8s.io/gateway-name: web
    team: shop
  name: web-coxswain
  namespace: shop
  ownerReferences:
  - apiVersion: gateway.networking.k8s.io/v1
    controller: true
    kind: Gateway
    name: web
    uid: 11111111-2222-3333-4444-555555555555
spec:
  replicas: 3
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      app.kubernetes.io/component: dedicated-proxy
      gateway.networking.k8s.io/gateway-class-name: coxswain
      gateway.networking.k8s.io/gateway-name: web
  strategy:
    rollingUpdate:
      maxSurge: 25%
      maxUnavailable: 0
    type: RollingUpdate
  template:
    metadata:
      annotations:
        checksum/discovery: "1"
        config.aether.io/gateway: shop/web
        note: "n"
      labels:
        app.kubernetes.io/component: dedicated-proxy
        app.kubernetes.io/instance: aether
        app.kubernetes.io/managed-by: aether-controller
        app.kubernetes.io/name: aether
        gateway.networking.k8s.io/gateway-class-name: coxswain
        gateway.networking.k8s.io/gateway-name: web
        team: shop
    spec:
      automountServiceAccountToken: false
      containers:
      - command:
        - envoy
        - --config-path
        - /var/run/aether/envoy.json
        - --drain-time-s
        - "30"
        image: docker.io/envoyproxy/envoy:v1.40.0
        lifecycle:
          preStop:
            httpGet:
              path: /drained
              port: 8082
        name: envoy
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /var/run/aether
          name: run
      initContainers:
      - args:
        - --scope=shop/web
        - --proxy-id=$(POD_NAME)
        - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
        - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
        - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
        - --drain-socket=/var/run/aether/drain.sock
        - --drain-delay=5s
        - --drain-timeout=35s
        env:
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        image: aether.io/aether-proxy:v1
        lifecycle:
          preStop:
            exec:
              command:
              - /usr/local/bin/aether-proxy
              - drain
              - --drain-socket=/var/run/aether/drain.sock
              - --timeout=40s
        name: aether-proxy
        resources:
          requests:
            cpu: 50m
            memory: 64Mi
        restartPolicy: Always
        securityContext:
          allowPrivilegeEscalation: false
          capabilities:
            drop:
            - ALL
          readOnlyRootFilesystem: true
        volumeMounts:
        - mountPath: /var/run/aether
          name: run
        - mountPath: /var/run/secrets/coxswain/discovery-token
          name: discovery-token
          readOnly: true
        - mountPath: /var/run/secrets/coxswain/trust-bundle
          name: trust-bundle
          readOnly: true
      nodeSelector:
        kubernetes.io/os: linux
      securityContext:
        fsGroup: 65532
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: web-coxswain
      terminationGracePeriodSeconds: 50
      topologySpreadConstraints:
      - labelSelector:
          matchLabels:
            app.kubernetes.io/component: dedicated-proxy
            gateway.networking.k8s.io/gateway-class-name: coxswain
            gateway.networking.k8s.io/gateway-name: web
        maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: ScheduleAnyway
      volumes:
      - emptyDir:
          medium: Memory
        name: run
      - name: discovery-token
        projected:
          sources:
          - serviceAccountToken:
              audience: coxswain-discovery
              path: token
      - configMap:
          name: coxswain-discovery-trust
          optional: true
        name: trust-bundle
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  annotations:
    config.aether.io/gateway: shop/web
    note: "n"
  labels:
    app.kubernetes.io/component: dedicated-proxy
    app.kubernetes.io/managed-by: aether-controller
    gateway.networking.k8s.io/gateway-class-name: coxswain
    gateway.networking.k8s.io/gateway-name: web
    team: shop
  name: web-coxswain
  namespace: shop
  ownerReferences:
  - apiVersion: gateway.networking.k8s.io/v1
    controller: true
    kind: Gateway
    name: web
    uid: 11111111-2222-3333-4444-555555555555
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: dedicated-proxy
      gateway.networking.k8s.io/gateway-class-name: coxswain
      gateway.networking.k8s.io/gateway-name: web
  unhealthyPodEvictionPolicy: AlwaysAllow
