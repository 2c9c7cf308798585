//go:build cluster

package kube_test

import (
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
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

	start := func() *recorder {
		epochs, err := kube.NewEpochStore(r.Config, types.NamespacedName{Namespace: "default", Name: "trust"})
		if err != nil {
			t.Fatal(err)
		}
		s, err := kube.New(kube.Config{Client: r.Config, Epochs: epochs})
		if err != nil {
			t.Fatal(err)
		}
		return record(t, s)
	}
	f := start()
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
