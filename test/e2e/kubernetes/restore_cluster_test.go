//go:build cluster

package kubernetes_test

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/programs"
)

// controllerPod exists because aetherctl finds controllers by listing their pods.
const controllerPod = `
apiVersion: v1
kind: Pod
metadata:
  name: aether-controller-1
  namespace: aether-system
  labels: {app.kubernetes.io/name: aether, app.kubernetes.io/component: controller}
spec: {serviceAccountName: coxswain-shared-proxy, automountServiceAccountToken: false, containers: [{name: c, image: i}]}
`

// withEtcdStopped stops etcd and the API server, calls change with etcd's data directory and restarts them.
func (r *rig) withEtcdStopped(change func(data string)) {
	r.Helper()
	for _, program := range []string{apiserver.APIServer, apiserver.Etcd} {
		if err := r.server.Stop(program); err != nil {
			r.Fatal(err)
		}
	}
	change(filepath.Join(r.server.Dir, "etcd"))
	if err := r.server.StartAll(); err != nil {
		r.Fatal(err)
	}
	if err := r.server.Ready(r.Context()); err != nil {
		r.Fatal(err)
	}
}

// advance raises the API server's resourceVersion by writing to a ConfigMap 2,000 times.
func (r *rig) advance(name string) {
	r.Helper()
	const writes = 2000
	for i := range writes {
		patch := []byte(`{"data":{"n":"` + strconv.Itoa(i) + `"}}`)
		if _, err := r.core.ConfigMaps("default").Patch(r.Context(), name, "application/merge-patch+json", patch, metav1.PatchOptions{}); err != nil {
			r.Fatal(err)
		}
	}
}

// aetherctl returns a function that runs aetherctl against the API server.
func (r *rig) aetherctl() func(args ...string) (string, error) {
	r.Helper()
	program := programs.Path(r, "aetherctl")
	return func(args ...string) (string, error) {
		out, err := exec.CommandContext(r.Context(), program, append(args, "--kubeconfig="+r.server.Kubeconfig)...).CombinedOutput()
		return string(out), err
	}
}

// metric returns the value of an unlabeled controller metric.
func (r *rig) metric(ctx context.Context, port int, name string) string {
	_, after, _ := strings.Cut(r.page(ctx, port, "/metrics"), "\n"+name+" ")
	value, _, _ := strings.Cut(after, "\n")
	return strings.TrimSpace(value)
}

// No controller runs during the etcd restore, so none can detect it. Proxies then have a much newer
// revision than the API server until the epoch is reset.
func TestResetEpochAfterUndetectedRestore(t *testing.T) {
	r := newRig(t)
	aetherctl := r.aetherctl()
	epoch := func() string {
		return r.jsonpath("configmap", namespace, "coxswain-discovery-trust", `{.metadata.annotations.config\.aether\.io/epoch}`)
	}
	r.kubectl(objects+"---"+slice(r.backend.Listener.Addr().String())+"---"+route("shop", host)+"---"+controllerPod, "create", "-f", "-")
	r.kubectl("", "create", "configmap", "counter", "-n", "default")
	metrics := r.port()
	start := func() *exec.Cmd { return r.startController("--metrics-bind-address=" + r.at(metrics)) }
	controller := start()
	r.startProxy("proxy-1")
	var port int
	r.eventually("the Service", func(context.Context) bool {
		port, _ = strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[0].targetPort}"))
		return port > 0
	})
	answers := func(host string, code int) func(context.Context) bool {
		return func(ctx context.Context) bool { return r.get(ctx, port, host) == code }
	}
	r.eventually("the route", answers(host, http.StatusOK))

	backup := filepath.Join(t.TempDir(), "etcd")
	r.withEtcdStopped(func(data string) {
		if err := os.CopyFS(backup, os.DirFS(data)); err != nil {
			t.Fatal(err)
		}
	})
	r.advance("counter")
	r.kubectl(route("lost", "lost.example.com"), "create", "-f", "-")
	r.eventually("the route created after the backup", answers("lost.example.com", http.StatusOK))

	terminate(controller)
	r.withEtcdStopped(func(data string) {
		if err := os.RemoveAll(data); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(data, os.DirFS(backup)); err != nil {
			t.Fatal(err)
		}
	})
	start()
	r.kubectl(route("restored", "restored.example.com"), "create", "-f", "-")
	r.eventually("metrics count a proxy with a newer revision", func(ctx context.Context) bool {
		return r.metric(ctx, metrics, "coxswain_discovery_clients_ahead") == "1"
	})
	const command = "aetherctl discovery reset-epoch --release-namespace aether-system"
	var logged int
	r.eventually("the log suggests "+command, func(context.Context) bool {
		log, err := os.ReadFile(filepath.Join(r.dir, controllerProgram+".log"))
		logged = strings.Count(string(log), command)
		return err == nil && logged > 0
	})
	if logged != 1 {
		t.Errorf("the log has %d occurrences of %q, want 1", logged, command)
	}
	if !answers("lost.example.com", http.StatusOK)(t.Context()) || !answers("restored.example.com", http.StatusNotFound)(t.Context()) {
		t.Error("the proxy did not keep its previous configuration")
	}

	before := epoch()
	if output, err := aetherctl("discovery", "reset-epoch"); err != nil || !strings.Contains(output, "nothing was changed") || epoch() != before {
		t.Fatalf("without --yes: %v\n%s\nthe epoch is %q, was %q", err, output, epoch(), before)
	}
	if output, err := aetherctl("discovery", "reset-epoch", "--yes"); err != nil || !strings.Contains(output, "Epoch incremented") || epoch() == before {
		t.Fatalf("with --yes: %v\n%s\nthe epoch is %q, was %q", err, output, epoch(), before)
	}
	r.eventually("the route created after the restore", answers("restored.example.com", http.StatusOK))
	r.eventually("removal of the route created after the backup", answers("lost.example.com", http.StatusNotFound))
	r.eventually("no proxy has a newer revision", func(ctx context.Context) bool {
		return r.metric(ctx, metrics, "coxswain_discovery_clients_ahead") == "0"
	})
	managers := r.jsonpath("configmap", namespace, "coxswain-discovery-trust", `{.metadata.managedFields[*].manager}`)
	if n := strings.Count(managers, "aether-controller-epoch"); n != 1 {
		t.Errorf("the epoch has %d managers, want one: %s", n, managers)
	}
}
