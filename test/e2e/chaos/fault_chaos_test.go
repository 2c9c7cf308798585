//go:build cluster

package chaos_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"aether.io/aether/internal/controller/provision/finalizer"
	"aether.io/aether/test/cluster/release"
)

// outage is how long the API server stays down. It exceeds every Lease, watch and backoff timeout.
const outage = 2 * time.Minute

// upgrade upgrades the release to the charts and binaries of the working tree.
func (r *rig) upgrade() {
	images := func(ctx context.Context) string {
		return r.field(ctx, "deployments,daemonsets", release.Namespace, "{.items[*].spec.template.spec['initContainers','containers'][*].image}")
	}
	was, agents := images(r.Context()), r.incarnations("agent")
	r.install(shortSVIDs)
	if now := images(r.Context()); now == was || was == "" {
		r.Errorf("the upgrade did not change the images: %s", now)
	}
	r.waitForTerminatingPods()
	now := r.incarnations("agent")
	r.Logf("the agents and their restarts are\n%s\nwere\n%s", now, agents)
	for line := range strings.Lines(agents) {
		if name, _, _ := strings.Cut(line, " "); strings.Contains(now, name) {
			r.Errorf("the upgrade did not replace pod %s", name)
		}
	}
}

// deletePod deletes a pod and returns when it is gone.
func (r *rig) deletePod(name string) {
	r.Helper()
	r.kubectl("", "delete", "pod", "--namespace="+release.Namespace, name, "--timeout="+waitTimeout.String())
}

func (r *rig) deleteProxy() {
	name, _ := anyPod(r.pods("shared-proxy"))
	r.deletePod(name)
}

// corruptTrustBundle deletes and then corrupts the trust bundle. The controller must restore it both times,
// and a proxy that starts meanwhile must recover.
func (r *rig) corruptTrustBundle() {
	content := func(ctx context.Context) string {
		return r.field(ctx, trustBundle, release.Namespace, `{.data.ca\.crt}`)
	}
	good := content(r.Context())
	if !strings.HasPrefix(good, "-----BEGIN CERTIFICATE-----") {
		r.Fatalf("the trust bundle is %q", good)
	}
	waitForRestore := func() {
		r.eventually("the trust bundle is restored", func(ctx context.Context) error { return want(content(ctx), good) })
	}
	r.kubectl("", "delete", "--namespace="+release.Namespace, trustBundle)
	waitForRestore()
	name, _ := anyPod(r.pods("shared-proxy"))
	r.kubectl("", "delete", "pod", "--namespace="+release.Namespace, name, "--wait=false")
	r.kubectl("", "patch", "--namespace="+release.Namespace, trustBundle, "--type=merge", "--patch", `{"data":{"ca.crt":"nonsense","more":"nonsense"}}`)
	waitForRestore()
	r.kubectl("", "wait", "--for=delete", "--namespace="+release.Namespace, "pod/"+name, "--timeout="+waitTimeout.String())
}

// kill kills a process on the node and waits until it has restarted.
func (r *rig) kill(name string) {
	r.Helper()
	starts := func(ctx context.Context) (int, error) {
		programs, err := r.node().Programs(ctx)
		for _, p := range programs {
			if p.Name == name && p.PID != 0 {
				return p.Starts, nil
			}
		}
		return 0, errors.Join(err, fmt.Errorf("%s does not run", name))
	}
	was, err := starts(r.Context())
	if err != nil {
		r.Fatal(err)
	}
	if err := r.node().KillProgram(r.Context(), name); err != nil {
		r.Fatal(err)
	}
	r.eventually(name+" has restarted", func(ctx context.Context) error {
		now, err := starts(ctx)
		if err == nil && now == was {
			err = errors.New("not restarted yet")
		}
		return err
	})
}

func (r *rig) killEtcd() {
	r.kill("etcd")
	r.eventually("the API server accepts writes", func(ctx context.Context) error {
		_, err := r.current.Cluster.Kubectl(ctx, "", "annotate", "--overwrite", "--request-timeout=5s", "namespace", mainTenant, "example.com/written=again")
		return err
	})
}

// killKubelet restarts the kubelet and checks that no pod is replaced or restarted.
func (r *rig) killKubelet() {
	pods := func() string {
		return r.kubectl("", "get", "pods", "--all-namespaces", `--output=jsonpath={range .items[*]}{.metadata.uid} {.status.containerStatuses[*].restartCount}{"\n"}{end}`)
	}
	lease := func(ctx context.Context) string {
		return r.field(ctx, "lease/node-1", "kube-node-lease", "{.spec.renewTime}")
	}
	was := pods()
	r.kill("kubelet")
	renewed := lease(r.Context())
	r.eventually("the kubelet renews its Lease", func(ctx context.Context) error {
		if now := lease(ctx); now == "" || now == renewed {
			return errors.New("not renewed yet")
		}
		return nil
	})
	r.kubectl("", "wait", "--for=condition=Ready", "node/node-1", "--timeout="+waitTimeout.String())
	if now := pods(); now != was {
		r.Errorf("pods and their restarts are\n%s\nwere\n%s", now, was)
	}
}

const class = "gatewayclass/coxswain"

// deleteClass deletes the GatewayClass. Its finalizer must keep it in effect while Gateways use it.
func (r *rig) deleteClass() {
	r.kubectl("", "delete", class, "--wait=false")
	if got := r.kubectl("", "get", class, "--output=jsonpath={.metadata.deletionTimestamp} {.metadata.finalizers}"); !strings.HasSuffix(got, ` ["`+finalizer.Finalizer+`"]`) {
		r.Fatalf("the GatewayClass in use lacks the finalizer: %q", got)
	}
	// A new controller must keep serving the Gateways of a terminating class.
	r.deleteControllers()
}

// recreateClass deletes the GatewayClass and removes its finalizer, restarts the controllers while the class
// does not exist, and recreates the class.
func (r *rig) recreateClass() {
	r.kubectl("", "delete", class, "--wait=false")
	r.kubectl("", "patch", class, "--type=merge", "--patch", `{"metadata":{"finalizers":null}}`)
	r.kubectl("", "wait", "--for=delete", class, "--timeout="+waitTimeout.String())
	r.deleteControllers()
	r.kubectl(`{"apiVersion":"gateway.networking.k8s.io/v1","kind":"GatewayClass","metadata":{"name":"coxswain"},"spec":{"controllerName":"config.aether.io/gateway-controller"}}`, "create", "-f", "-")
	r.eventually("the new class has the finalizer", func(ctx context.Context) error {
		return want(r.field(ctx, class, "", "{.metadata.finalizers[0]}"), finalizer.Finalizer)
	})
}

// deleteTenant deletes a tenant's namespace. The objects provisioned for it must be removed and its
// address must stop responding.
func (r *rig) deleteTenant() {
	address := r.address(deletedTenant)
	service, port := "service/"+deletedTenant+"-web-coxswain", r.proxyPort(deletedTenant)
	r.kubectl("", "delete", "namespace", deletedTenant, "--timeout="+waitTimeout.String())
	r.eventually("the tenant's Service is deleted", func(ctx context.Context) error {
		_, err := r.current.Cluster.Kubectl(ctx, "", "wait", "--for=delete", "--namespace="+release.Namespace, service, "--timeout=1s")
		return err
	})
	for _, proxy := range r.pods("shared-proxy") {
		r.eventually("the tenant's port is closed on "+proxy, func(ctx context.Context) error {
			code, _, err := r.get(ctx, "http://"+proxy+":"+port+"/", shop)
			if err == nil {
				return fmt.Errorf("got status %d", code)
			}
			return nil
		})
	}
	if _, _, err := r.get(r.Context(), "http://"+address+"/", shop); err == nil {
		r.Errorf("%s still responds", address)
	}
	all := r.kubectl("", "get", "services,configmaps,serviceaccounts,deployments", "--all-namespaces", "--selector=app.kubernetes.io/managed-by=aether-controller", "--output=yaml")
	if strings.Contains(all, deletedTenant+"/web") {
		r.Errorf("objects of the deleted tenant remain:\n%s", all)
	}
}

// stopAPIServer stops the API server temporarily. Aether must keep serving and report the outage.
//
// It also stops kube-controller-manager, which on other clusters exits when it loses its Lease. Here it has
// no Lease. It would resume with outdated node heartbeats and could mark every pod as not ready.
func (r *rig) stopAPIServer() {
	controller := r.pods("controller")
	for _, program := range []string{"kube-controller-manager", "kube-apiserver"} {
		if err := r.node().StopProgram(r.Context(), program); err != nil {
			r.Fatal(err)
		}
	}
	over := time.Now().Add(outage)
	for _, address := range controller {
		r.waitForBody(address+":8082", "/healthz", "ok")
	}
	r.hold(time.Until(over))
	// The controller stays ready with its cached objects and reports that they may be stale.
	for _, address := range controller {
		r.waitForBody(address+":8082", "/readyz", `"ready":true`)
		r.waitForMetricAbove(address, "aether_source_faults", 0)
	}
	r.waitForStatusOutput("the API server is unavailable")
	if err := r.node().StartProgram(r.Context(), "kube-apiserver"); err != nil {
		r.Fatal(err)
	}
	r.eventually("the API server is ready", func(ctx context.Context) error {
		_, err := r.current.Cluster.Kubectl(ctx, "", "get", "--raw=/readyz", "--request-timeout=5s")
		return err
	})
	if err := r.node().StartProgram(r.Context(), "kube-controller-manager"); err != nil {
		r.Fatal(err)
	}
}
