//go:build cluster && long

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
)

// No controller runs during the etcd restore, so none can detect it. Proxies then have a much newer
// revision than the API server until the epoch is reset.
func TestLongResetEpochAfterUndetectedRestore(t *testing.T) {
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
