//go:build cluster

package registrar_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/registrar"
	"aether.io/aether/internal/mesh/registrar/etcd"
	"aether.io/aether/internal/mesh/registrar/join"
	"aether.io/aether/internal/mesh/registrar/kube"
	"aether.io/aether/test/cluster/apiserver"
	testetcd "aether.io/aether/test/cluster/etcd"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/wait"
)

const shop = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: shop, name: cart}}
---
{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: cart}, spec: {ports: [{name: http, port: 80}]}}
---
{apiVersion: v1, kind: Pod, metadata: {namespace: shop, name: cart}, spec: {serviceAccountName: cart, containers: [{name: app, image: app}]}}
`

// The second endpoint belongs to no pod, and shows that the slice has arrived.
const slice = `
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {namespace: shop, name: cart, labels: {kubernetes.io/service-name: cart}}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints:
- {addresses: [10.0.0.1], targetRef: {kind: Pod, namespace: shop, name: cart, uid: %s}}
- {addresses: [10.0.0.2]}
`

// endpoints lists the endpoints of the Service cart with their identities.
func (a *agent) endpoints() string {
	var list []string
	for _, r := range a.Held().Resources {
		var s meshv1.Service
		if r.Name.Name == "shop/cart" && proto.Unmarshal(r.Payload, &s) == nil {
			for _, e := range s.GetPorts()[0].GetEndpoints() {
				list = append(list, e.GetIp()+"="+e.GetIdentity())
			}
		}
	}
	return fmt.Sprint(list)
}

func TestRegistrarFollowsTheAPIServer(t *testing.T) {
	api, ca := apiserver.Start(t), controller.New(t)
	kubectl := func(input string, args ...string) string {
		t.Helper()
		out, err := api.Kubectl(t.Context(), input, args...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	setStatus := func(status string) {
		t.Helper()
		kubectl("", "-n", "shop", "patch", "pod", "cart", "--subresource=status", "-p", `{"status":`+status+`}`)
	}
	local := func(namespaces ...string) kube.Config {
		return kube.Config{
			Client: api.Config, Namespaces: namespaces, SyncInterval: 500 * time.Millisecond, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
			Join: join.Config{TrustDomain: "td", ClusterName: "east", MeshDomain: "aether.internal"},
		}
	}
	start := func(backend registrar.Backend, err error) *replica {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return startReplica(t, ca, loopback(t), backend)
	}
	kubectl(shop, "apply", "-f", "-")
	r := start(kube.New(local()))
	a := new(agent).start(t, ca, r.GRPCAddress, "agent-1")
	wait.Contains(t, "Service shop/cart", a.names)

	kubectl(fmt.Sprintf(slice, kubectl("", "-n", "shop", "get", "pod", "cart", "-o", "jsonpath={.metadata.uid}")), "apply", "-f", "-")
	wait.Contains(t, "[10.0.0.2=]", a.endpoints)
	setStatus(`{"podIP":"10.0.0.1","podIPs":[{"ip":"10.0.0.1"}]}`)
	wait.Contains(t, "[10.0.0.1= 10.0.0.2=]", a.endpoints)
	setStatus(`{"conditions":[{"type":"aether.io/Meshed","status":"True"}]}`)
	const enrolled = "[10.0.0.1=spiffe://td/ns/shop/sa/cart 10.0.0.2=]"
	wait.Contains(t, enrolled, a.endpoints)
	wait.Contains(t, "Peer 10.0.0.1", a.names)

	// A replica of the etcd backend that lists the final state, namespace by namespace, has the same bytes.
	shared := testetcd.Start(t, netip.MustParseAddr("127.0.0.1"))
	user := shared.User("east")
	other := start(etcd.New(etcd.Config{
		Local: local("default", "shop"), Endpoints: []string{shared.Endpoint()}, Namespace: "shop", PodName: "registrar",
		TLS: etcd.TLSFiles{CA: shared.Authority.Pair().CertFile, Cert: user.CertFile, Key: user.KeyFile},
	}))
	wait.Contains(t, `"publisher":true`, func() string { return other.inspect("/v1/clusters") })
	second := new(agent).start(t, ca, other.GRPCAddress, "agent-2")
	wait.Contains(t, a.Held().Version, func() string { return second.Held().Version })

	if err := errors.Join(api.Signal(apiserver.APIServer, syscall.SIGKILL), api.Stop(apiserver.APIServer)); err != nil {
		t.Fatal(err)
	}
	wait.Contains(t, "all watches are failing", r.readiness)
	wait.Contains(t, enrolled, new(agent).start(t, ca, r.GRPCAddress, "agent-3").endpoints)
	if err := api.Start(apiserver.APIServer); err != nil {
		t.Fatal(err)
	}
	if err := api.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	kubectl("", "-n", "shop", "delete", "pod", "cart")
	wait.Contains(t, "[10.0.0.2=]", a.endpoints)
	wait.Contains(t, "[Service default/kubernetes Service shop/cart]", a.names)
	wait.Contains(t, "200 OK", r.readiness)
}
