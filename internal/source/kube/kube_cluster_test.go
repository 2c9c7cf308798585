//go:build cluster

package kube_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/kube"
	"aether.io/aether/test/cluster/apiserver"
)

// waitTimeout is long because the machine may be busy and a reflector backs off for up to 30 s.
const waitTimeout = 2 * time.Minute

// recorder accumulates the batches that a source emits.
type recorder struct {
	t *testing.T

	mu       sync.Mutex // guards the fields below
	more     chan struct{}
	objects  map[object.Key]object.Object
	changes  map[object.Key]int
	problems []source.Problem
	synced   bool
	mark     resource.Watermark
}

func record(t *testing.T, s *kube.Source) *recorder {
	t.Helper()
	f := &recorder{t: t, more: make(chan struct{}), objects: map[object.Key]object.Object{}, changes: map[object.Key]int{}}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx, f.take) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	return f
}

func (f *recorder) take(_ context.Context, b source.Batch) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !b.Synced && len(b.Changes) > 0 {
		f.t.Errorf("a batch with %d changes before everything was listed", len(b.Changes))
	}
	if f.synced && b.Mark.Behind(f.mark) {
		f.t.Errorf("position went back from %v to %v", f.mark, b.Mark)
	}
	for _, c := range b.Changes {
		f.changes[c.Key]++
		if c.Object == nil {
			delete(f.objects, c.Key)
		} else {
			f.objects[c.Key] = c.Object
		}
	}
	f.problems, f.synced, f.mark = b.Problems, b.Synced, b.Mark
	close(f.more)
	f.more = make(chan struct{})
	return nil
}

// wait blocks until the condition is true.
func (f *recorder) wait(what string, is func() bool) {
	f.t.Helper()
	deadline := time.After(waitTimeout)
	for {
		f.mu.Lock()
		ok, more := is(), f.more
		f.mu.Unlock()
		if ok {
			return
		}
		select {
		case <-more:
		case <-deadline:
			f.t.Fatalf("timed out waiting for %s; %s", what, f.dump())
		}
	}
}

func (f *recorder) dump() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return fmt.Sprintf("objects %v, problems %v", slices.Collect(maps.Keys(f.objects)), f.problems)
}

func (f *recorder) has(k object.Key) func() bool { return func() bool { return f.objects[k] != nil } }

func (f *recorder) hasNot(k object.Key) func() bool {
	return func() bool { return f.objects[k] == nil }
}

// hasProblem returns a condition that matches a problem by substrings of its subject and message.
func (f *recorder) hasProblem(about, text string) func() bool {
	return func() bool {
		return slices.ContainsFunc(f.problems, func(p source.Problem) bool {
			return strings.Contains(p.Object, about) && strings.Contains(p.Message, text)
		})
	}
}

func (f *recorder) noProblems() bool { return len(f.problems) == 0 }

const (
	gateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: default}
spec: {gatewayClassName: coxswain, listeners: [{name: web, port: 80, protocol: HTTP}]}
`
	route = `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: default}
spec: {parentRefs: [{name: web}]}
`
	secrets = `
apiVersion: v1
kind: Secret
metadata: {name: pair, namespace: default}
type: Opaque
stringData: {tls.crt: c, tls.key: k, password: p}
---
apiVersion: v1
kind: Secret
metadata: {name: release, namespace: default}
type: helm.sh/release.v1
stringData: {release: r}
`
	crdResource = "customresourcedefinition"
)

func TestSourceSurvivesOutagesAndCRDChanges(t *testing.T) {
	r := newRig(t)
	s, err := kube.New(kube.Config{Client: r.Config})
	if err != nil {
		t.Fatal(err)
	}
	f := record(t, s)
	web := object.Key{Kind: object.Gateway, Namespace: "default", Name: "web"}
	shop := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "shop"}

	// Start without CRDs.
	f.wait("a first batch", func() bool { return f.synced })
	f.wait("the namespaces", f.has(object.Key{Kind: object.Namespace, Name: "default"}))
	f.wait("the missing CRD report", f.hasProblem("gateways.gateway.networking.k8s.io", "is not installed"))

	// Install the CRDs.
	r.installCRDs()
	f.wait("all problems to clear", f.noProblems)
	r.kubectl(gateway+"---"+route, "create", "-f", "-")
	f.wait("the Gateway", f.has(web))
	f.wait("the route", f.has(shop))

	// Secrets are trimmed to the entries that Aether uses.
	r.kubectl(secrets, "create", "-f", "-")
	pair := object.Key{Kind: object.Secret, Namespace: "default", Name: "pair"}
	f.wait("the Secret", f.has(pair))
	f.mu.Lock()
	if data := f.objects[pair].(*corev1.Secret).Data; len(data) != 2 || string(data["tls.key"]) != "k" {
		t.Errorf("the Secret has %v", slices.Collect(maps.Keys(data)))
	}
	if f.objects[object.Key{Kind: object.Secret, Namespace: "default", Name: "release"}] != nil {
		t.Error("a Helm release Secret was not filtered out")
	}
	if o := f.objects[web]; len(o.GetManagedFields()) > 0 || o.GetObjectKind().GroupVersionKind().Kind != "Gateway" {
		t.Errorf("the Gateway is %v with %d managed fields", o.GetObjectKind(), len(o.GetManagedFields()))
	}
	before := f.changes[web]
	f.mu.Unlock()

	// A label update produces a change, but a status update does not.
	r.kubectl("", "patch", "gateway", "web", "--subresource=status", "--type=merge", "-p", `{"status":{"addresses":[{"value":"192.0.2.1"}]}}`)
	r.kubectl("", "label", "gateway", "web", "a=b")
	f.wait("the label", func() bool { return f.objects[web] != nil && f.objects[web].GetLabels()["a"] == "b" })
	f.mu.Lock()
	if n := f.changes[web] - before; n != 1 {
		t.Errorf("%d changes of the Gateway, want 1", n)
	}
	f.mu.Unlock()

	// Objects survive an API server outage, and changes resume after it.
	r.stop(apiserver.APIServer)
	f.wait("a problem about the outage", f.hasProblem("", "cannot be watched"))
	f.mu.Lock()
	if f.objects[web] == nil {
		t.Error("the Gateway was dropped during the outage")
	}
	f.mu.Unlock()
	r.start()
	r.kubectl("", "delete", "gateway", "web")
	f.wait("the deletion", f.hasNot(web))
	f.wait("all problems to clear", f.noProblems)

	// Objects survive the deletion of their CRD until it is reinstalled.
	r.kubectl("", "delete", crdResource, "httproutes.gateway.networking.k8s.io")
	f.wait("the deleted CRD report", f.hasProblem("httproutes.gateway.networking.k8s.io", "stays in effect"))
	f.mu.Lock()
	if f.objects[shop] == nil {
		t.Error("the route was dropped with its CRD")
	}
	f.mu.Unlock()
	r.installCRDs()
	f.wait("the route's deletion", f.hasNot(shop))
	f.wait("all problems to clear", f.noProblems)
}

func TestMismatchedCRDsAreReported(t *testing.T) {
	r := rig{t, servers.Get(t)}
	r.kubectl("", "annotate", crdResource, "httproutes.gateway.networking.k8s.io", "--overwrite", "gateway.networking.k8s.io/bundle-version=v1.1.0")
	r.kubectl("", "patch", crdResource, "listenersets.gateway.networking.k8s.io", "--type=json", "-p", `[{"op":"replace","path":"/spec/versions/0/served","value":false}]`)
	s, err := kube.New(kube.Config{Client: r.Config})
	if err != nil {
		t.Fatal(err)
	}
	f := record(t, s)
	f.wait("a first batch", func() bool { return f.synced })
	f.wait("a problem about the older release", f.hasProblem("httproutes.gateway.networking.k8s.io", "v1.1.0"))
	f.wait("a problem about the version that is not served", f.hasProblem("listenersets.gateway.networking.k8s.io", "Aether needs v1"))
}
