#!/usr/bin/env bash
# Installs Aether on a new kind cluster as the quick start does, with the official Envoy image, and sends
# a request through the example's Gateway. `make kind-test` runs it.
# It uses a kubeconfig of its own, and always deletes the cluster.
set -euo pipefail

port=${KIND_PORT:-18090} # on 127.0.0.1
cluster=aether-test-$$

for program in kind kubectl helm curl; do
	command -v "$program" >/dev/null || {
		echo "kind-test: $program is missing: install it" >&2
		exit 1
	}
done

work=$(mktemp -d)
export KUBECONFIG=$work/kubeconfig

finish() {
	local status=$?
	set +e
	if [ "$status" -ne 0 ] && [ -s "$KUBECONFIG" ]; then
		[ ! -x bin/aetherctl ] || bin/aetherctl check
		kubectl get pods,services,gateways,events --all-namespaces
		kubectl --namespace aether-system logs --selector app.kubernetes.io/name=aether --all-containers --prefix --tail=100
	fi
	kind delete cluster --name "$cluster"
	rm -rf "$work"
	exit "$status"
}
trap finish EXIT

# kind has no load balancer, so the Gateway gets a node port that is mapped to the host.
kind create cluster --name "$cluster" --wait 5m --config - <<END
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
nodes:
- role: control-plane
  extraPortMappings: [{containerPort: 30080, hostPort: $port, listenAddress: 127.0.0.1}]
END
make install REGISTRY=

kubectl apply -f - <<END
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec:
  service:
    type: NodePort
    nodePorts: [{port: 80, nodePort: 30080}]
END
kubectl apply -f examples/kubernetes
kubectl patch gateway web --type=merge --patch \
	'{"spec":{"infrastructure":{"parametersRef":{"group":"config.aether.io","kind":"GatewayParameters","name":"web"}}}}'
kubectl wait --for=condition=Available deployment/shop --timeout=5m
kubectl wait --for=condition=Programmed gateway/web --timeout=5m

# kube-proxy may not have opened the node port yet. The backend responds with its pod's name.
response=$(curl --silent --show-error --fail --noproxy '*' --max-time 5 --retry 30 --retry-delay 2 --retry-all-errors \
	--header 'Host: shop.example.com' "http://127.0.0.1:$port/")
if [[ $response != shop-* ]]; then
	echo "kind-test: got the response '$response', want the name of a shop pod" >&2
	exit 1
fi
echo "kind-test: $response responded through the Gateway"
