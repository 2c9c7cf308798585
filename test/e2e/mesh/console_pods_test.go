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
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart}
spec:
  mode: Audit
  podSelector: {matchLabels: {app: cart}}
  rules: [{action: Allow, from: [{namespace: aether-system}]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: viewer}]
`

// mistakes has a wrong targetPort, and a typo in a policy's selector.
const mistakes = `
apiVersion: v1
kind: Service
metadata: {name: www-commerce-women}
spec: {selector: {app: storefront}, ports: [{name: http, port: 80, targetPort: 8000}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: women}
spec: {parentRefs: [{name: edge}], hostnames: [women.example.com], rules: [{backendRefs: [{name: www-commerce-women, port: 80}]}]}
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: typo}
spec: {podSelector: {matchLabels: {app: odrers}}}
---
apiVersion: v1
kind: Service
metadata: {name: idle}
spec: {selector: {app: idle}, ports: [{name: http, port: 80}]}
`

const addHTTPS = `[{"op": "add", "path": "/spec/listeners/-", "value":
  {"name": "https", "protocol": "HTTPS", "port": 443, "hostname": "shop.example.com", "tls": {"certificateRefs": [{"name": "shop-tls"}]}}}]`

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
	r.Apply(shopManifests + console.Secret(t, "shop-tls", "shop.example.com", 60*24*time.Hour))
	r.Kubectl("patch", "gateway", "edge", "--type=json", "--patch", addHTTPS)
	r.Deploy(app{Name: "storefront", Node: clientNode}, app{Name: "cart", Node: serverNode}, app{Name: "orders", Node: clientNode}, app{Name: "reports", Node: serverNode})
	address, _ := console.Start(t, r.AetherctlCommand(context.WithoutCancel(t.Context()), "console"))
	edge, storefront, cart, orders := r.awaitGateway("edge"), r.from("storefront"), r.from("cart"), r.ServiceAddress("orders", "80")
	r.awaitCaller(cart, orders, r.identity("cart"))
	r.open(cart, r.ServiceAddress("orders", "90"))
	repeat(t, request{address: edge, host: "shop.example.com", path: "/products/ID"}, 70*time.Millisecond, 0)
	repeat(t, request{address: edge, host: "shop.example.com", path: "/cart/items/ID"}, 300*time.Millisecond, 0)
	repeat(t, request{address: edge, host: "www.shop.example.com", path: "/"}, time.Second, 0)
	repeat(t, request{dial: storefront, address: r.ServiceAddress("cart", "80"), host: "cart", path: "/items/ID"}, 120*time.Millisecond, 0.1)
	repeat(t, request{dial: cart, address: orders, host: "orders", path: "/orders/ID"}, 250*time.Millisecond, 0)
	repeat(t, request{dial: outside.Resolving(cart), address: "api.outside.test:80"}, 500*time.Millisecond, 0)
	repeat(t, request{dial: r.from("reports"), address: orders, host: "orders", path: "/export"}, 500*time.Millisecond, 0)

	w := console.Open(t, address)
	w.Visit("audit?namespace=shop") // The audit takes several seconds, so it starts first.
	views := []struct {
		name, view string
		texts      []string
	}{
		{"overview", "", []string{
			"HTTPRoute/shop/reviews", "Fix", "The application in pod cart-", "deny the call from shop/reports",
			"Controllers Healthy", "Agents Healthy 2 of 2 ready", "installation checks", "shop/storefront HTTPRoute Gateway shop/edge",
		}},
		{"gateway", "gateway?name=Gateway/shop/edge", []string{"https Listening HTTPS 443", "shop/shop-tls 59 days left", "cart HTTPRoute in shop Serving", "www.shop.example.com/"}},
		{"", "policies", []string{"cart AccessPolicy in shop Audit mode Pods with app in (cart)", "cart EgressPolicy in shop Enforced", "cart-limit TrafficPolicy in shop Applied"}},
		{"", "policy?name=AccessPolicy/shop/orders", []string{"Enforced", "/s denied from shop/reports", "Strict mTLS orders"}},
		{"route", "route?name=HTTPRoute/shop/cart", []string{"TrafficPolicy/shop/cart-limit", "shop/cart:80 90%", "Accepted", "Gateway shop/edge"}},
		{"", "route?name=HTTPRoute/shop/orders", []string{"Service/shop/orders, port 80", "2 of 2 have accepted the route", "The mesh"}},
		{"trace", "trace?url=http://shop.example.com/cart/items/7", []string{"The request reaches a backend", "No match on headers"}},
		{"", "trace?url=http://orders.shop/export&from=serviceaccount/shop/reports", []string{"The mesh denies the call", "AccessPolicy/shop/orders"}},
		{"", "trace?url=http://api.outside.test&from=serviceaccount/shop/cart", []string{"api.outside.test:80 Outside the cluster", "EgressPolicy/shop/cart"}},
		{"", "mesh", []string{"shop Permissive by default", "/s denied", "shop/orders"}},
		{"mesh", "mesh?namespace=shop", []string{
			"4 pods in the mesh", "Gateway shop/edge shop/storefront:80 mTLS", "shop/storefront shop/cart:80 mTLS", "% failed", "shop/cart shop/orders:90 mTLS – TCP: 1 open",
			"shop/cart Outside api.outside.test:80", "shop/reports shop/orders:80 mTLS", "/s denied", "/s audited",
		}},
		{"service", "mesh?service=shop/cart", []string{"Ready, with failures The application in pod cart-", "cart AccessPolicy in shop Audit mode"}},
		{"", "mesh?service=shop/orders", []string{"1 pod in the mesh, 1 in strict mode", "shop/cart shop/orders:80", "A route is attached to this Service"}},
		{"", "requests?of=HTTPRoute/shop/orders&status=failed", []string{"403 POST orders/export · Trace", "deny the call from shop/reports"}},
		{"requests", "requests?of=Service/shop/cart", []string{"503 POST cart/items/", "The application in pod cart-", ":8080 mTLS", "shop/storefront", "Gateway shop/edge"}},
		{"policy", "policy?name=AccessPolicy/shop/cart", []string{"Enforcement would deny", "Add to the policy's spec", "serviceAccount: storefront", "EgressPolicy/shop/cart"}},
		{"", "audit?namespace=shop", []string{"1 pod audited", "AccessPolicy/shop/cart", "serviceAccount: storefront"}},
	}
	for _, v := range views {
		w.Visit(v.view, v.texts...)
		if strings.HasPrefix(v.view, "mesh") || strings.HasPrefix(v.view, "audit") || v.name == "policy" || strings.Contains(v.view, "from=") || v.view == "" {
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

	r.Apply(mistakes + console.Secret(t, "shop-tls", "shop.example.com", -time.Hour))
	repeat(t, request{address: edge, host: "women.example.com"}, 300*time.Millisecond, 0)
	repeat(t, request{address: orders, host: "orders"}, 500*time.Millisecond, 0)
	checkMistakes(w)
	checkViewer(t, r, w)
	w.URL = address
	checkRecovery(r, w)
}

const idleRoute = `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: idle}
spec: {parentRefs: [{name: edge}], hostnames: [idle.example.com], rules: [{backendRefs: [{name: idle, port: 80}]}]}
`

// checkRecovery changes only the endpoints of a route's backend, which no status reflects.
func checkRecovery(r rig, w *console.Window) {
	r.Apply(idleRoute)
	w.Visit("routes?q=idle", "idle HTTPRoute in shop Warning", "endpoint")
	r.Kubectl("label", "pods", "--selector=app=reports", "--overwrite", "app=idle")
	w.Shows("idle HTTPRoute in shop Idle")
}

func checkMistakes(w *console.Window) {
	w.Visit("mesh?service=shop/orders", "/s denied Trace")
	w.Click(`[data-key=calls] a[href^="trace"]`)
	w.Shows("The mesh denies the call", "AccessPolicy/shop/orders")
	w.Visit("", "refuses port 8000", "refuses plaintext from", "AccessPolicy/shop/typo", "Secret/shop/shop-tls")
	w.Visit("routes?show=problems", "women HTTPRoute in shop Failing", "orders HTTPRoute in shop Failing", "cart HTTPRoute in shop Error A certificate")
	w.Visit("policy?name=AccessPolicy/shop/typo", "AccessPolicy in shop Warning", "The policy selects no pod")
	w.Visit("requests?of=Service/shop/idle", "Problems", "app=idle")
	w.Visit("trace?url=http://idle.shop&from=serviceaccount/shop/cart", "Causes", "app=idle")
	w.Visit("mesh?service=shop/www-commerce-women", "refuses port 8000", "100% failed")
	w.AuditNarrow()
}

// checkViewer checks that a user who may view only one namespace gets its problems, and learns which parts are missing.
func checkViewer(t *testing.T, r rig, w *console.Window) {
	config := must.Get(clientcmd.LoadFromFile(r.Cluster.Kubeconfig()))(t)
	config.AuthInfos[config.Contexts[config.CurrentContext].AuthInfo].Impersonate = "viewer"
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	must.NoError(t, clientcmd.WriteToFile(*config, kubeconfig))
	w.URL, _ = console.Start(t, exec.Command(filepath.Join(r.Programs, "aetherctl"), "console", "--kubeconfig", kubeconfig, "--namespace", "shop"))
	w.Visit("", "you need permission to list pods in namespace aether-system", "Service shop/review does not exist")
	w.Visit("routes", "objects outside namespace shop cannot be listed", "cart HTTPRoute in shop Unknown")
	w.Visit("gateway?name=Gateway/shop/edge", "Listeners At ", "https Unknown", "shop/shop-tls Unknown", "Programmed True")
	w.Visit("mesh?service=shop/idle", "Problems", "app=idle")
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
	last := map[string]string{
		"overview": ".charts", "route": "[data-key=proxies]", "trace": "[data-key=candidates]", "mesh": "[data-key=calls]", "requests": "tbody tr:nth-child(8)",
		"gateway": "[data-key=unmatched]", "policy": "[data-key=pods]", "service": "[data-key=graph]",
	}
	bottom := must.Get(strconv.Atoi(w.Value(fmt.Sprintf(`Math.ceil(document.querySelector(%q).getBoundingClientRect().bottom)`, last[name]))))(t)
	w.Resize(1280, bottom+9, 1.5)
	must.NoError(t, os.MkdirAll(*screenshots, 0o755))
	must.NoError(t, os.WriteFile(filepath.Join(*screenshots, name+".png"), w.Screenshot(), 0o644))
}
