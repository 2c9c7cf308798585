//go:build cluster

package kube_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/controller/status/kube"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// noProxies is an Observer without any proxies.
type noProxies struct{}

func (noProxies) Verdict(scope.Scope, []resource.Name, uint32) fleet.Verdict { return fleet.Verdict{} }

func (noProxies) Position(scope.Scope) uint64 { return 0 }

func (noProxies) Members(scope.Scope, []resource.Name, uint64) []fleet.Member { return nil }

// faulty returns a client configuration for a reverse proxy in which fault can intercept requests.
func faulty(t *testing.T, config *rest.Config, fault func(http.ResponseWriter, *http.Request) bool) *rest.Config {
	t.Helper()
	target, err := url.Parse(config.Host)
	if err != nil {
		t.Fatal(err)
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		t.Fatal(err)
	}
	forward := &httputil.ReverseProxy{Transport: transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !fault(w, r) {
			forward.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	return &rest.Config{Host: server.URL, QPS: -1}
}

// The API server throttles some requests, fails others and hangs on one object. All other statuses are
// written, and the last one follows when the server responds.
func TestWritesSurviveAPIServerFaults(t *testing.T) {
	r := newRig(t)
	const routes = 60
	var list strings.Builder
	for i := range routes {
		fmt.Fprintf(&list, "---\n%s", strings.Replace(route, "shop", fmt.Sprintf("r%d", i), 1))
	}
	if _, err := r.server.Kubectl(t.Context(), list.String(), "create", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	var requests, refused, failed atomic.Int64
	release := make(chan struct{})
	config := faulty(t, r.server.Config, func(w http.ResponseWriter, req *http.Request) bool {
		if req.Method != http.MethodPut {
			return false
		}
		if strings.HasSuffix(req.URL.Path, "/r0/status") {
			select {
			case <-release:
			case <-req.Context().Done():
				return true
			}
		}
		switch n := requests.Add(1); {
		case n%7 == 1:
			refused.Add(1)
			w.Header().Set("Retry-After", "1")
			http.Error(w, "too many requests", http.StatusTooManyRequests)
		case n%5 == 1:
			failed.Add(1)
			http.Error(w, "etcdserver: request timed out", http.StatusInternalServerError)
		default:
			return false
		}
		return true
	})
	sink, err := kube.New(kube.Config{Client: config, ControllerName: ours, FieldManager: manager})
	if err != nil {
		t.Fatal(err)
	}
	engine, err := status.New(status.Config{Observer: noProxies{}, Sink: sink})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- engine.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	})
	var all []routing.Status
	for i := range routes {
		k := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: fmt.Sprintf("r%d", i)}
		all = append(all, routing.Status{Key: k, Generation: 1, Value: document("good").Status})
	}
	engine.Update(all)
	written := func() int {
		var now gatewayv1.HTTPRouteList
		if err := r.client.Get().Namespace("default").Resource("httproutes").Do(t.Context()).Into(&now); err != nil {
			t.Fatal(err)
		}
		n := 0
		for i := range now.Items {
			if len(now.Items[i].Status.Parents) == 1 && now.Items[i].Status.Parents[0].Conditions[0].Message == "good" {
				n++
			}
		}
		return n
	}
	waitForWrites := func(want int) {
		t.Helper()
		wait.Equal(t, "written statuses", want, written, wait.Timeout(2*time.Minute), wait.Dump(func() string {
			return fmt.Sprintf("%d requests, %d refused, %d failed", requests.Load(), refused.Load(), failed.Load())
		}))
	}
	waitForWrites(routes - 1)
	if engine.Settled() {
		t.Error("Settled = true while a write hangs")
	}
	close(release)
	waitForWrites(routes)
	if refused.Load() == 0 || failed.Load() == 0 {
		t.Errorf("%d requests were throttled and %d failed, want at least one of each", refused.Load(), failed.Load())
	}
}

// A misspelling stands for a field of a CRD whose new schema the API server does not use yet.
func TestClassStatusWaitsForTheSchema(t *testing.T) {
	r := newRig(t)
	for name, c := range map[string]struct {
		unknownFor int64 // writes
		want       string
	}{"late": {2, "True True,Gateway"}, "never": {100, "True True,"}} {
		class := fmt.Sprintf("apiVersion: gateway.networking.k8s.io/v1\nkind: GatewayClass\nmetadata: {name: %s}\nspec: {controllerName: %s}", name, ours)
		must.Get(r.server.Kubectl(t.Context(), class, "create", "-f", "-"))(t)
		var writes atomic.Int64
		config := faulty(t, r.server.Config, func(_ http.ResponseWriter, req *http.Request) bool {
			if req.Method != http.MethodPut {
				return false
			}
			count := writes.Add(1)
			if count <= c.unknownFor {
				body, _ := io.ReadAll(req.Body)
				req.Body = io.NopCloser(strings.NewReader(strings.ReplaceAll(string(body), "supportedFeatures", "supportedFaetures")))
			}
			return false
		})
		sink := must.Get(kube.New(kube.Config{Client: config, ControllerName: ours, FieldManager: manager}))(t)
		desired := report.GatewayClass(1, "", []gatewayv1.SupportedFeature{{Name: "Gateway"}}, nil)
		for i := range desired.Conditions {
			desired.Conditions[i].LastTransitionTime.Time = time.Now()
		}
		must.Get(sink.Write(t.Context(), status.Document{Key: object.Key{Kind: object.GatewayClass, Name: name}, Generation: 1, Status: desired}))(t)

		got := must.Get(r.server.Kubectl(t.Context(), "", "get", "gatewayclass", name, "--output=jsonpath={.status.conditions[*].status},{.status.supportedFeatures[*].name}"))(t)
		if got != c.want {
			t.Errorf("%s: got the conditions and features %q, want %q", name, got, c.want)
		}
	}
}
