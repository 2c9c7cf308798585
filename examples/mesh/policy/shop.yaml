# Only the ServiceAccount client may call the shop's pods. The policy has its own directory, because it also
# makes those pods refuse plaintext. Apply it after examples/mesh:
#
#   kubectl apply -f examples/mesh/policy
#   kubectl get accesspolicies -n mesh-example
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: shop, namespace: mesh-example}
spec:
  podSelector:
    matchLabels: {app: shop}
  rules:
  - action: Allow
    from:
    - {namespace: mesh-example, serviceAccount: client}
    # To also allow all shared Gateways:
    # - {namespace: aether-system, serviceAccount: coxswain-shared-proxy}
    ports: [8080]  # the pod's port, not the Service's
