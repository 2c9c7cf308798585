//go:build cluster

package chaos_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"aether.io/aether/test/cluster/release"
)

const routeManifest = `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s, namespace: ` + mainTenant + `}
spec:
  parentRefs: [{name: web}]
  hostnames: [%[1]s.example.com]
  rules: [{backendRefs: [{name: backend, port: 80}]}]
`

// checkHealthy checks that a route can be added and removed, and that all Aether pods are ready. It returns
// the time until the route was live on all proxies, all clients were Ready and the statuses were current.
func (r *rig) checkHealthy() time.Duration {
	r.Helper()
	began := time.Now()
	r.routes++
	name := "new-" + strconv.Itoa(r.routes)
	r.kubectl(fmt.Sprintf(routeManifest, name), "apply", "-f", "-")
	remove := []string{"delete", "httproute", "--namespace=" + mainTenant, "--ignore-not-found", name}
	r.undo(remove...)
	r.kubectl("", "rollout", "status", "--namespace="+release.Namespace, "deployment/coxswain-shared-proxy", "--timeout="+waitTimeout.String())
	proxies, port := r.pods("shared-proxy"), r.proxyPort(mainTenant)
	for _, proxy := range proxies {
		r.waitForCode(net.JoinHostPort(proxy, port), name+".example.com", http.StatusOK)
	}
	r.waitForClients(`"state":"Ready"`)
	r.waitForStatuses(name)
	took := time.Since(began)

	r.kubectl("", remove...)
	r.waitForCode(r.address(mainTenant), name+".example.com", http.StatusNotFound)
	r.waitForReplicas("controller")
	if r.meshed {
		r.waitForReplicas("registrar")
	}
	return took
}

// clients returns the IP addresses of the proxies and the agents by pod name.
func (r *rig) clients() map[string]string {
	r.Helper()
	if r.meshed {
		return r.pods("shared-proxy,agent")
	}
	return r.pods("shared-proxy")
}

// waitForClients waits until /readyz of every proxy and agent contains text.
func (r *rig) waitForClients(text string) {
	r.Helper()
	for _, address := range r.clients() {
		r.waitForBody(address+":8082", "/readyz", text)
	}
}

// waitForReplicas waits until all replicas of the controller or the registrar are ready.
func (r *rig) waitForReplicas(component string) {
	r.Helper()
	r.kubectl("", "rollout", "status", "--namespace="+release.Namespace, "deployment/aether-"+component, "--timeout="+waitTimeout.String())
	for _, address := range r.pods(component) {
		r.waitForBody(address+":8082", "/readyz", `"ready":true`)
	}
}

// waitForStatuses waits until the statuses reflect a new route and count every proxy.
func (r *rig) waitForStatuses(route string) {
	r.Helper()
	r.eventually("the new route is accepted", func(ctx context.Context) error {
		return want(r.field(ctx, "httproute/"+route, mainTenant, `{.status.parents[0].conditions[?(@.type=="Accepted")].status}`), "True")
	})
	r.eventually("Gateway "+mainTenant+"/web is programmed with both routes", func(ctx context.Context) error {
		return want(r.field(ctx, "gateway/web", mainTenant, `{.status.conditions[?(@.type=="Programmed")].status} {.status.listeners[0].attachedRoutes}`), "True 2")
	})
	r.eventually("all proxies have applied the default MeshConfig", func(ctx context.Context) error {
		got := r.field(ctx, "meshconfig/default", release.Namespace, `{.status.conditions[?(@.type=="Applied")].status} {.status.proxies.applied} {.status.proxies.total}`)
		if f := strings.Fields(got); len(f) != 3 || f[0] != "True" || f[1] != f[2] {
			return fmt.Errorf("its Applied condition and its applied and total proxies are %q", got)
		}
		return nil
	})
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

// proxyPort returns the port on which the shared proxies serve a tenant's Gateway.
func (r *rig) proxyPort(tenant string) string {
	r.Helper()
	return r.kubectl("", "get", "--namespace="+release.Namespace, "service/"+tenant+"-web-coxswain", "--output=jsonpath={.spec.ports[0].targetPort}")
}

// selector returns the kubectl flag that selects the pods of one or more comma-separated components.
func selector(components string) string {
	return "--selector=app.kubernetes.io/component in (" + components + ")"
}

// pods returns the IP addresses of the components' pods by name, excluding terminating pods.
func (r *rig) pods(components string) map[string]string {
	r.Helper()
	out := map[string]string{}
	r.eventually("the pods of "+components+" have addresses", func(ctx context.Context) error {
		text, err := r.current.Cluster.Kubectl(ctx, "", "get", "pods", "--namespace="+release.Namespace, selector(components),
			`--output=jsonpath={range .items[*]}{.metadata.name},{.status.podIP},{.metadata.deletionTimestamp}{"\n"}{end}`)
		if err != nil {
			return err
		}
		clear(out)
		for line := range strings.FieldsSeq(text) {
			if f := strings.Split(line, ","); f[2] == "" {
				if out[f[0]] = f[1]; f[1] == "" {
					return fmt.Errorf("pod %s has none", f[0])
				}
			}
		}
		if len(out) == 0 {
			return errors.New("there are no pods")
		}
		return nil
	})
	return out
}

// incarnations lists the components' pods with their restart counts. The list changes if a pod is replaced
// or a container restarts.
func (r *rig) incarnations(components string) string {
	r.Helper()
	return r.kubectl("", "get", "pods", "--namespace="+release.Namespace, selector(components),
		`--output=jsonpath={range .items[*]}{.metadata.name} {.status['initContainerStatuses','containerStatuses'][*].restartCount}{"\n"}{end}`)
}

// waitForTerminatingPods waits until the replaced pods of the release have closed their connections.
func (r *rig) waitForTerminatingPods() {
	r.Helper()
	r.eventually("no pod is terminating", func(ctx context.Context) error {
		out, err := r.current.Cluster.Kubectl(ctx, "", "get", "pods", "--namespace="+release.Namespace, "--output=jsonpath={.items[*].metadata.deletionTimestamp}")
		return errors.Join(err, want(strings.TrimSpace(out), ""))
	})
}

// anyPod returns an arbitrary pod from the map.
func anyPod(pods map[string]string) (name, address string) {
	for name, address = range pods {
		break
	}
	return name, address
}
