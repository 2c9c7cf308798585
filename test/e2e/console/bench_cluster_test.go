//go:build cluster

package console_test

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/framework/console"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/wait"
)

const (
	benchRoutes, benchServices = 10000, 1000
	benchNamespaces            = 10 // so that each stays within its quota
	benchRounds                = 3
)

const benchGateway = `{"apiVersion": "gateway.networking.k8s.io/v1", "kind": "Gateway", "metadata": {"name": "web", "namespace": "bench-0"},
 "spec": {"gatewayClassName": "coxswain", "listeners": [{"name": "http", "protocol": "HTTP", "port": 8080, "allowedRoutes": {"namespaces": {"from": "All"}}}]}}`

// benchManifests returns the Services and routes of one namespace.
func benchManifests(namespace int) string {
	var b strings.Builder
	for i := namespace; i < benchRoutes; i += benchNamespaces {
		if i < benchServices {
			fmt.Fprintf(&b, "---\napiVersion: v1\nkind: Service\nmetadata: {name: s%d, namespace: bench-%d}\nspec: {clusterIP: None, selector: {app: s}, ports: [{port: 80}]}\n", i, namespace)
		}
		fmt.Fprintf(&b, "---\napiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: r%d, namespace: bench-%d}\n"+
			"spec: {parentRefs: [{name: web, namespace: bench-0}], hostnames: [h%[1]d.example.com], rules: [{backendRefs: [{name: s%[3]d, port: 80}]}]}\n", i, namespace, i%benchServices)
	}
	return b.String()
}

// BenchmarkConsole times the console in Chromium, beside the commands that read the same data.
func BenchmarkConsole(b *testing.B) {
	b.Run("standalone", func(b *testing.B) {
		files := map[string]string{"gateway.json": benchGateway, "class.yaml": "{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: coxswain}, " +
			"spec: {controllerName: config.aether.io/gateway-controller}}"}
		for n := range benchNamespaces {
			files[fmt.Sprint(n, ".yaml")] = benchManifests(n)
		}
		in, _ := start(b, files)
		measure(b, func(command string) *exec.Cmd { return aetherctl(b, in, command) })
	})
	b.Run("cluster", func(b *testing.B) {
		r := pods.New(b)
		var creation errgroup.Group // the objects stay, because removing the cluster is much faster than deleting them
		for n := range benchNamespaces {
			manifests := fmt.Sprintf("apiVersion: v1\nkind: Namespace\nmetadata: {name: bench-%d}\n", n) + benchManifests(n)
			creation.Go(func() error {
				_, err := r.Cluster.Kubectl(b.Context(), manifests, "create", "--validate=false", "--filename=-")
				return err
			})
		}
		must.NoError(b, creation.Wait())
		must.Get(r.Cluster.Kubectl(b.Context(), benchGateway, "create", "--filename=-"))(b)
		wait.Until(b, "the last status to be written", func() bool {
			return strings.Count(r.Kubectl("get", "httproutes", "--all-namespaces", "--output=jsonpath={.items[*].status.parents[0].controllerName}"), "aether") >= benchRoutes
		}, wait.Timeout(10*time.Minute), wait.Pause(20*time.Second))
		measure(b, func(command string) *exec.Cmd { return r.AetherctlCommand(context.WithoutCancel(b.Context()), command) })
	})
}

// measure reports medians in milliseconds. Each view is timed from the start of a new "aetherctl console".
func measure(b *testing.B, command func(string) *exec.Cmd) {
	w, samples := console.Open(b, ""), map[string][]float64{}
	record := func(name string, start time.Time) {
		samples[name] = append(samples[name], float64(time.Since(start).Milliseconds()))
	}
	until := func(text string) {
		wait.Contains(b, text, w.Text, wait.Timeout(5*time.Minute), wait.Pause(50*time.Millisecond))
	}
	search := func(name, text, want string) {
		samples[name] = append(samples[name], must.Get(strconv.ParseFloat(w.Value(fmt.Sprintf(searchScript, text, want)), 64))(b))
	}
	for range benchRounds {
		start := time.Now()
		must.Get(command("status").Output())(b)
		record("status-command-ms", start)
		for _, view := range []struct{ name, path, shows string }{{"overview", "", "with the latest configuration"}, {"routes", "routes", "10,000 routes"}} {
			start := time.Now()
			url, stop := console.Start(b, command("console"))
			w.Open(url + view.path)
			record(view.name+"-first-page-ms", start)
			until(view.shows)
			if record(view.name+"-with-status-ms", start); view.name == "routes" {
				search("search-while-loading-ms", "r9999", "1 of 10,000 routes")
				until("h9999.example.com")
				record("routes-with-hostnames-ms", start)
				search("search-routes-ms", "h123", "11 of 10,000 routes")
				start = time.Now()
				w.Open(url + "mesh")
				record("services-page-ms", start)
				search("search-services-ms", "bench-9/s99", "2 found")
				start = time.Now()
				w.Visit(url+"trace?url=http://h7.example.com:8080", "HTTPRoute/bench-7/r7")
				record("trace-page-ms", start)
			}
			stop()
		}
	}
	b.ReportMetric(0, "ns/op")
	for name, list := range samples {
		slices.Sort(list)
		b.ReportMetric(list[len(list)/2], name)
	}
}

// searchScript returns the time from an input event to the frame after the one that shows the result.
const searchScript = `new Promise(done => {
  const field = document.querySelector("[name=q]"), start = performance.now();
  field.value = %q;
  field.dispatchEvent(new Event("input", {bubbles: true}));
  const check = () => requestAnimationFrame(document.getElementById("found").textContent === %q ? () => done(performance.now() - start) : check);
  check();
})`
