//go:build cluster

// Package chaos_test disrupts Aether's components and dependencies one at a time under continuous
// traffic. No request may fail, and a new route must go live after each fault.
package chaos_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/release"
)

// Tenant namespaces for testdata/tenant.yaml. Their Gateways use the same name, port and host.
const (
	mainTenant    = "stays" // exists throughout the test
	deletedTenant = "goes"  // deleted by one scenario
)

// scenario is one fault.
type scenario struct {
	name string
	// disconnects is the maximum number of long-lived WebSocket disconnects. A terminating proxy closes its
	// WebSockets when its drain period ends.
	disconnects int
	fault       func(*rig)
}

// The order matters. The first scenario installs the version under test, and each must leave the
// system healthy.
var scenarios = []scenario{
	{"the chart is upgraded from the previous revision", 4, (*rig).upgrade},
	{"the controller's pod is deleted", 0, (*rig).deleteController},
	{"there is no controller", 0, (*rig).scaleController},
	{"a proxy's pod is deleted", 2, (*rig).deleteProxy},
	{"the trust bundle is deleted and then corrupted", 2, (*rig).corruptTrustBundle},
	{"etcd is killed", 0, (*rig).killEtcd},
	{"the node's kubelet is killed", 0, (*rig).killKubelet},
	{"a tenant's namespace is deleted", 0, (*rig).deleteTenant},
	{"the API server is down for two minutes", 0, (*rig).stopAPIServer},
	{"the GatewayClass is deleted", 0, (*rig).deleteClass},
	{"the GatewayClass is force-deleted and recreated", 0, (*rig).recreateClass},
}

func TestNoRequestIsLostWhen(t *testing.T) {
	r := newRig(t)
	old := r.previousRelease()
	if err := old.Up(t.Context()); err != nil {
		t.Fatal(err)
	}
	manifest, err := os.ReadFile("testdata/tenant.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, tenant := range []string{mainTenant, deletedTenant} {
		r.kubectl(strings.NewReplacer("NAMESPACE", tenant, "IMAGE", release.ProbeImage).Replace(string(manifest)), "apply", "-f", "-")
	}
	for _, tenant := range []string{mainTenant, deletedTenant} {
		r.waitForCode(r.address(tenant), shop, http.StatusOK)
	}
	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			r := r.on(t)
			r.checkHealthy()
			load := send(t, r.address(mainTenant))
			s.fault(r)
			r.checkHealthy()
			load.check(t, s.disconnects)
		})
	}
}

// address waits for and returns the address of a tenant's Gateway.
func (r *rig) address(tenant string) string {
	r.Helper()
	var address string
	r.eventually("Gateway "+tenant+"/web has an address", func(ctx context.Context) error {
		address = r.field(ctx, "gateway/web", tenant, "{.status.addresses[0].value}")
		if address == "" {
			return errors.New("no address yet")
		}
		return nil
	})
	return address + ":80"
}

// checkHealthy checks that a route can be added and removed, that all Aether pods are ready and that statuses
// are current.
func (r *rig) checkHealthy() {
	r.Helper()
	*r.routes++
	name := "new-" + strconv.Itoa(*r.routes)
	route := fmt.Sprintf(`
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %s, namespace: %s}
spec:
  parentRefs: [{name: web}]
  hostnames: [%s.example.com]
  rules: [{backendRefs: [{name: backend, port: 80}]}]
`, name, mainTenant, name)
	address := r.address(mainTenant)
	r.kubectl(route, "create", "-f", "-")
	r.waitForCode(address, name+".example.com", http.StatusOK)
	r.eventually("the new route is accepted", func(ctx context.Context) error {
		return want(r.field(ctx, "httproute/"+name, mainTenant, `{.status.parents[0].conditions[?(@.type=="Accepted")].status}`), "True")
	})
	r.kubectl("", "delete", "httproute", "--namespace="+mainTenant, name)
	r.waitForCode(address, name+".example.com", http.StatusNotFound)
	for _, deployment := range []string{"aether-controller", "coxswain-shared-proxy"} {
		r.kubectl("", "rollout", "status", "--namespace="+release.Namespace, "deployment/"+deployment, "--timeout="+waitTimeout.String())
	}
	r.eventually("Gateway stays/web is programmed", func(ctx context.Context) error {
		return want(r.field(ctx, "gateway/web", mainTenant, `{.status.conditions[?(@.type=="Programmed")].status} {.status.listeners[0].attachedRoutes}`), "True 1")
	})
	for _, address := range r.pods("shared-proxy") {
		r.waitForBody(address+":8082", "/readyz", `"state":"Ready"`)
	}
	for _, address := range r.pods("controller") {
		r.waitForBody(address+":8082", "/readyz", `"ready":true`)
	}
}

// pods returns the IP addresses of a component's pods by name, excluding terminating pods.
func (r *rig) pods(component string) map[string]string {
	r.Helper()
	text := r.kubectl("", "get", "pods", "--namespace="+release.Namespace, "--selector=app.kubernetes.io/component="+component,
		`--output=jsonpath={range .items[*]}{.metadata.name} {.status.podIP} {.metadata.deletionTimestamp}{"\n"}{end}`)
	out := map[string]string{}
	for line := range strings.Lines(text) {
		if f := strings.Fields(line); len(f) == 2 {
			out[f[0]] = f[1]
		}
	}
	if len(out) == 0 {
		r.fatal(fmt.Errorf("there is no pod of component %s", component))
	}
	return out
}

// anyPod returns an arbitrary pod from the map.
func anyPod(pods map[string]string) (name, address string) {
	for name, address = range pods {
		break
	}
	return name, address
}
