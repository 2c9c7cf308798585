//go:build cluster

package kube_test

import (
	"context"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/controller/proxypod"
	"aether.io/aether/internal/identity/deny"
	denykube "aether.io/aether/internal/identity/deny/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source/kube"
	"aether.io/aether/test/cluster/apiserver"
)

// After an etcd restore, the API server reuses resourceVersions that proxies have already seen.
func TestEtcdRestoreIncrementsEpoch(t *testing.T) {
	r := newRig(t)
	halted := func(change func()) {
		t.Helper()
		r.stop(apiserver.APIServer, apiserver.Etcd)
		change()
		r.start()
	}
	r.installCRDs()
	r.kubectl(gateway+"---"+route, "create", "-f", "-")

	var s *kube.Source
	start := func() *recorder {
		epochs, err := kube.NewEpochStore(r.Config, types.NamespacedName{Namespace: "default", Name: "trust"})
		if err != nil {
			t.Fatal(err)
		}
		s, err = kube.New(kube.Config{Client: r.Config, Epochs: epochs})
		if err != nil {
			t.Fatal(err)
		}
		return record(t, s)
	}
	f := start()
	r.kubectl("", "create", "configmap", deny.ConfigMapName, "--from-literal=version=backup")
	awaitDenials := watchDenials(t, r, s)
	r.kubectl("", "create", "serviceaccount", "proxy")
	r.kubectl("", "run", "proxy", "--image=i", "--labels=proxy=shared", `--overrides={"spec":{"serviceAccountName":"proxy"}}`)
	r.kubectl("", "patch", "pod", "proxy", "--subresource=status", "-p", `{"status":{"phase":"Running"}}`)
	awaitPods := watchProxyPods(t, r, s)
	awaitPods(1)
	setDenials := func(version string) {
		t.Helper()
		r.kubectl("", "patch", "configmap", deny.ConfigMapName, "-p", `{"data":{"version":"`+version+`"}}`)
		awaitDenials(version)
	}
	web := object.Key{Kind: object.Gateway, Namespace: "default", Name: "web"}
	shop := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "shop"}
	later := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "later"}
	recent := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "recent"}
	f.wait("the route", f.has(shop))
	data, backup := r.Dir+"/etcd", t.TempDir()+"/etcd"
	halted(func() {
		if err := os.CopyFS(backup, os.DirFS(data)); err != nil {
			t.Fatal(err)
		}
	})
	r.kubectl(strings.Replace(route, "shop", "later", 1), "create", "-f", "-")
	r.kubectl("", "delete", "gateway", "web")
	f.wait("the route that is in no backup", f.has(later))
	f.wait("the Gateway's deletion", f.hasNot(web))
	setDenials("lost")
	r.kubectl("", "delete", "pod", "proxy")
	awaitPods(0)
	var seen resource.Watermark
	f.wait("a position", func() bool { seen = f.mark; return seen.Epoch == 0 && len(seen.Positions) > 0 })

	halted(func() {
		if err := os.RemoveAll(data); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(data, os.DirFS(backup)); err != nil {
			t.Fatal(err)
		}
	})
	f.wait("another epoch", func() bool { return f.mark.Epoch == 1 })
	f.wait("removal of the route that is not in the backup", f.hasNot(later))
	f.wait("the Gateway of the backup", f.has(web))
	f.mu.Lock()
	if f.objects[shop] == nil {
		t.Error("a route that is in the backup was dropped")
	}
	if f.mark.Behind(seen) {
		t.Errorf("position %v is behind %v, which proxies have seen", f.mark, seen)
	}
	f.mu.Unlock()
	r.kubectl(strings.Replace(route, "shop", "recent", 1), "create", "-f", "-")
	f.wait("a route created after the restore", f.has(recent))
	awaitDenials("backup")
	setDenials("recent")
	awaitPods(1)

	// Other replicas read the epoch from the ConfigMap, which is recreated if deleted.
	if got := r.kubectl("", "get", "configmap", "trust", "-o", `jsonpath={.metadata.annotations.config\.aether\.io/epoch}`); got != "1" {
		t.Errorf("stored epoch = %q, want 1", got)
	}
	second := start()
	second.wait("the epoch, in another replica", func() bool { return second.synced && second.mark.Epoch == 1 })
	r.kubectl("", "delete", "configmap", "trust")
	f.wait("all problems to clear", f.noProblems)
	f.wait("the epoch to be stored again", func() bool {
		out, err := r.Kubectl(t.Context(), "", "get", "configmap", "trust", "-o", `jsonpath={.metadata.annotations.config\.aether\.io/epoch}`)
		return err == nil && out == "1"
	})
}

// watchDenials runs a watch outside the source. The result waits until that watch applies a version of
// the ConfigMap.
func watchDenials(t *testing.T, r rig, s *kube.Source) (await func(version string)) {
	t.Helper()
	versions := make(chan string, 100)
	w, err := denykube.NewWatch(denykube.WatchConfig{
		Client: r.Config, Namespace: "default", Restored: s.Restored, Log: slog.New(slog.DiscardHandler),
		Apply: func(m *corev1.ConfigMap) error {
			if m == nil {
				t.Error("the denial list was empty for a moment")
				return nil
			}
			versions <- m.Data["version"]
			return nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return func(version string) {
		t.Helper()
		for deadline := time.After(2 * time.Minute); ; {
			select {
			case got := <-versions:
				if got == version {
					return
				}
			case <-deadline:
				t.Fatalf("timed out waiting for version %q of the denial list", version)
			}
		}
	}
}

// watchProxyPods runs the pod inventory. The result waits until the inventory has a number of pods.
func watchProxyPods(t *testing.T, r rig, s *kube.Source) (await func(count int)) {
	t.Helper()
	changed := run.NewSignal()
	w, err := proxypod.New(proxypod.Config{
		Client: r.Config, Namespace: "default", Shared: "proxy=shared", Dedicated: "proxy=dedicated", Restored: s.Restored,
		Owned: func(context.Context, svid.Workload) error { return nil }, Changed: changed.Send,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	t.Cleanup(func() { cancel(); running.Wait() })
	return func(count int) {
		t.Helper()
		for deadline := time.After(2 * time.Minute); ; {
			pods, known := w.All()
			if known && len(pods) == count {
				return
			}
			select {
			case <-changed:
			case <-deadline:
				t.Fatalf("the inventory has %v, want %d pods", pods, count)
			}
		}
	}
}
