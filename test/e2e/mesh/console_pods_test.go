//go:build cluster

package mesh_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/framework/console"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/outside"
	"aether.io/aether/test/framework/wait"
)

var screenshots = flag.String("screenshots", "", "directory in which TestPodsConsole saves the screenshots of the manual")

const shopManifests = `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: cart}
spec:
  parentRefs: [{name: edge}]
  hostnames: [shop.example.com]
  rules:
  - matches: [{path: {value: /cart}, headers: [{name: x-canary, value: "true"}]}]
    backendRefs: [{name: cart, port: 80}]
  - matches: [{path: {value: /cart}}]
    timeouts: {request: 5s}
    backendRefs: [{name: cart, port: 80, weight: 90}, {name: storefront, port: 80, weight: 10}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: reviews}
spec: {parentRefs: [{name: edge}], hostnames: [reviews.example.com], rules: [{backendRefs: [{name: review, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: orders}
spec: {parentRefs: [{group: "", kind: Service, name: orders, port: 80}], rules: [{backendRefs: [{name: orders, port: 80}]}]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: cart-limit}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart}]
  rateLimits: [{requests: 500, unit: Second}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: orders}
spec:
  podSelector: {matchLabels: {app: orders}}
  rules: [{action: Allow, from: [{namespace: shop, serviceAccount: cart}]}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow: [{hostnames: [api.outside.test], ports: [80]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: viewer}]
`

// deadLinks lists the links of a page that the console answers with an error.
const deadLinks = `Promise.all([...document.querySelectorAll("main a")].map(a => fetch(a.href)))
  .then(responses => responses.filter(r => !r.ok).map(r => r.url).join(" "))`

// repeat sends a request at an interval until the test ends. failing is the probability that a request asks for a 503.
func repeat(t *testing.T, q request, interval time.Duration, failing float64) {
	var sender sync.WaitGroup
	t.Cleanup(sender.Wait)
	sender.Go(func() {
		path := q.path
		for tick := time.Tick(interval); t.Context().Err() == nil; <-tick {
			q.path, q.header = strings.Replace(path, "ID", fmt.Sprint(1000+rand.N(9000)), 1), http.Header{}
			if rand.Float64() < failing {
				q.header.Set("echo-status", "503")
			}
			_, _, _ = q.send(t.Context()) // the console shows the result
		}
	})
}

func TestPodsConsole(t *testing.T) {
	r := rig{newRig(t).NewNamespaceNamed("shop")}
	r.label(managed)
	outside.Start(t)
	r.Gateway("edge", "shop.example.com", "storefront")
	r.Apply(shopManifests)
	r.Deploy(app{Name: "storefront", Node: clientNode}, app{Name: "cart", Node: serverNode}, app{Name: "orders", Node: clientNode}, app{Name: "reports", Node: serverNode})
	address, _ := console.Start(t, r.AetherctlCommand(context.WithoutCancel(t.Context()), "console"))
	edge, storefront, cart, orders := r.awaitGateway("edge"), r.from("storefront"), r.from("cart"), r.ServiceAddress("orders", "80")
	r.awaitCaller(cart, orders, r.identity("cart"))
	r.open(cart, r.ServiceAddress("orders", "90"))
	repeat(t, request{address: edge, host: "shop.example.com", path: "/products/ID"}, 70*time.Millisecond, 0)
	repeat(t, request{address: edge, host: "shop.example.com", path: "/cart/items/ID"}, 300*time.Millisecond, 0)
	repeat(t, request{dial: storefront, address: r.ServiceAddress("cart", "80"), host: "cart", path: "/items/ID"}, 120*time.Millisecond, 0.1)
	repeat(t, request{dial: cart, address: orders, host: "orders", path: "/orders/ID"}, 250*time.Millisecond, 0)
	repeat(t, request{dial: outside.Resolving(cart), address: "api.outside.test:80"}, 500*time.Millisecond, 0)
	repeat(t, request{dial: r.from("reports"), address: orders, host: "orders", path: "/export"}, 500*time.Millisecond, 0)

	w := console.Open(t, address)
	views := []struct {
		name, view string
		texts      []string
	}{
		{"overview", "", []string{"HTTPRoute/shop/reviews", "Fix", "Controllers Healthy", "Agents Healthy 2 of 2 ready", "installation checks", "shop/storefront HTTPRoute Gateway shop/edge"}},
		{"route", "route?name=HTTPRoute/shop/cart", []string{"TrafficPolicy/shop/cart-limit", "shop/cart:80 90%", "Accepted", "Gateway shop/edge"}},
		{"", "route?name=HTTPRoute/shop/orders", []string{"Service/shop/orders, port 80", "2 of 2 have accepted the route", "The mesh"}},
		{"trace", "trace?url=http://shop.example.com/cart/items/7", []string{"The request reaches a backend", "No match on headers"}},
		{"", "trace?url=http://orders.shop/export&from=serviceaccount/shop/reports", []string{"The mesh denies the call", "AccessPolicy/shop/orders"}},
		{"", "trace?url=http://api.outside.test&from=serviceaccount/shop/cart", []string{"api.outside.test:80 Outside the cluster", "EgressPolicy/shop/cart"}},
		{"", "mesh", []string{"shop Permissive by default", "/s denied", "shop/orders"}},
		{"mesh", "mesh?namespace=shop", []string{
			"4 pods in the mesh", "Gateway shop/edge shop/storefront:80 mTLS", "shop/storefront shop/cart:80 mTLS", "% failed", "shop/cart shop/orders:90 mTLS – TCP: 1 open",
			"shop/cart Outside api.outside.test:80", "shop/reports shop/orders:80 mTLS", "/s denied",
		}},
		{"", "mesh?service=shop/orders", []string{"1 pod in the mesh, 1 in strict mode", "shop/cart shop/orders:80", "A route is attached to this Service"}},
		{"", "requests?of=HTTPRoute/shop/orders&status=failed", []string{"403 POST orders/export Denied by an AccessPolicy shop/reports"}},
		{"requests", "requests?of=Service/shop/cart", []string{"503 POST cart/items/", "shop/storefront", "Gateway shop/edge"}},
	}
	for _, v := range views {
		if w.Visit(v.view, v.texts...); strings.HasPrefix(v.view, "mesh") || strings.Contains(v.view, "from=") || v.view == "" {
			w.Audit() // TestConsole audits the other views
		}
		if strings.HasPrefix(v.view, "trace") {
			if dead := w.Value(deadLinks); dead != "" {
				t.Errorf("%s has links that fail: %s", v.view, dead)
			}
		}
	}
	for _, v := range views {
		if *screenshots != "" && v.name != "" {
			w.Visit(v.view, v.texts...)
			saveScreenshot(t, w, v.name)
		}
	}

	r.Apply("{apiVersion: v1, kind: Service, metadata: {name: idle}, spec: {selector: {app: idle}, ports: [{port: 80}]}}")

	// A user who may view only this namespace learns which permissions are missing.
	config := must.Get(clientcmd.LoadFromFile(r.Cluster.Kubeconfig()))(t)
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo].Impersonate = "viewer"
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	must.NoError(t, clientcmd.WriteToFile(*config, kubeconfig))
	w.URL, _ = console.Start(t, exec.Command(filepath.Join(r.Programs, "aetherctl"), "console", "--kubeconfig", kubeconfig))
	w.Visit("", "you need permission to list pods in namespace aether-system", "No problems in the parts that were read")
	w.Visit("mesh?namespace=shop", "4 pods in the mesh", "Cannot read live traffic", "No traffic data is available", "Services without a ready endpoint: idle.")
}

// saveScreenshot waits until the page has enough data to look like one in use.
func saveScreenshot(t *testing.T, w *console.Window, name string) {
	t.Helper()
	filled := map[string]string{
		"overview": `document.querySelector(".chart > svg .series0").getAttribute("d").split("L").length > 30`,
		"requests": `document.querySelectorAll("tbody tr").length > 20 && [...document.querySelectorAll("tbody tr")].slice(0, 6).some(r => r.querySelector(".bad"))`,
	}
	wait.Equal(t, "the page to fill", "true", func() string {
		return w.Value(`!document.querySelector(".notices p") && ` + cmp.Or(filled[name], "true"))
	}, wait.Timeout(3*time.Minute))
	if name == "mesh" {
		w.Value(`document.getElementById("theme").click()`)
		defer w.Value(`document.getElementById("theme").click()`)
	}
	last := map[string]string{"overview": ".charts", "route": "[data-key=proxies]", "trace": "[data-key=candidates]", "mesh": "[data-key=calls]", "requests": "tbody tr:nth-child(8)"}
	bottom := must.Get(strconv.Atoi(w.Value(fmt.Sprintf(`Math.ceil(document.querySelector(%q).getBoundingClientRect().bottom)`, last[name]))))(t)
	w.Resize(1280, bottom+9, 1.5)
	must.NoError(t, os.MkdirAll(*screenshots, 0o755))
	must.NoError(t, os.WriteFile(filepath.Join(*screenshots, name+".png"), w.Screenshot(), 0o644))
}
