package ingress

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/translate"
	"aether.io/aether/test/framework/must"
)

// outcome is what a proxy does with a request.
type outcome struct {
	actions string // the statuses, locations, backends and paths, with their shares
	checks  string
	reaches bool // a backend gets the request if it passes the checks
	guard   bool // the path is another spelling of a restricted one
}

// evaluate sends requests through the Envoy routes of a Gateway.
func evaluate(t *testing.T, in *analyze.Translation, gateway key.Name, requests []simulate.Request) (list []outcome) {
	encoded := map[string][]*routev3.Route{}
	in.Graph.Inspect(func(v routing.View) {
		gw, _ := v.Gateway(gateway)
		for _, r := range requests {
			var best *translate.ListenerView
			for i, l := range gw.Listeners {
				if l.NotServed == "" && l.UsesSNI() == r.Secure && hostname.Covers(l.Host, r.Authority) && (best == nil || hostname.CompareSpecificity(l.Host, best.Host) < 0) {
					best = &gw.Listeners[i]
				}
			}
			if best == nil {
				t.Fatalf("no listener serves %+v", r)
			}
			list = append(list, respond(t, v, gw, best, r, encoded))
		}
	})
	return list
}

func respond(t *testing.T, v routing.View, gw translate.GatewayView, l *translate.ListenerView, r simulate.Request, encoded map[string][]*routev3.Route) outcome {
	passed := v.IngressTLS(l.Table, r.Authority).Passthrough
	if l.Passthrough {
		passed, _ = v.Forward(l.Table, r.Authority)
	}
	if len(passed.Targets) > 0 {
		return outcome{actions: "passthrough to " + passed.Targets[0].Service.Service.String(), reaches: true}
	}
	received := simulate.Receive(gw.HTTP, r)
	for _, e := range v.Lookup(l.Table, r.Authority).Entries {
		id := fmt.Sprint(l.Table, e.Host, e.Name)
		if encoded[id] == nil {
			encoded[id] = must.Get(e.Encode(e.Host))(t)
		}
		actions, _, err := received.Route(encoded[id])
		if must.NoError(t, err); len(actions) == 0 {
			continue
		}
		out := outcome{guard: e.NotFound}
		for _, a := range actions {
			if location := explicitLocation(e.Response, received.Request); location != "" && a.Location != "" {
				a.Location = location
			}
			if strings.HasPrefix(a.Location, "/") {
				a.Location = map[bool]string{false: "http://", true: "https://"}[r.Secure] + r.Authority + a.Location
			}
			cluster, _, _ := strings.Cut(strings.Replace(a.Cluster, "/h2", "", 1), "~") // a note asks for appProtocol
			out.actions += fmt.Sprintf("[%.2f %d %s %s %s %s]", a.Share, a.Status, a.Location, cluster, a.Authority, a.Target)
			out.reaches = out.reaches || a.Cluster != ""
		}
		for _, c := range e.Chains {
			switch {
			case !out.reaches:
			case strings.Contains(c.Name, "/error-pages"): // a note says how the pages differ
				out.checks += " pages"
			case c.Stage == stage.Address:
				out.checks += " addresses:" + c.Digest()
			case c.Stage != stage.Limit:
				out.checks += fmt.Sprintf(" stage:%d", c.Stage)
			}
		}
		return out
	}
	return outcome{actions: "[1.00 404    ]"}
}

// explicitLocation returns the Location header that a route sets, or "".
func explicitLocation(c route.HeaderChange, r simulate.Request) (text string) {
	for _, h := range c.Set {
		if h.Name == locationHeader {
			return h.Value
		}
	}
	for _, h := range c.Computed {
		for _, p := range h.Value {
			switch {
			case h.Name != locationHeader:
			case p.Kind == route.RequestHeader:
				text += strings.Join(r.Values(p.Text), ",")
			case p.Kind == route.ForwardedHostname:
				text += simulate.WithoutPort(r.Authority)
			case p.Kind == route.PathOnly:
				text += r.Path
			default:
				text += p.Text
			}
		}
	}
	return text
}

// pathStart matches the literal paths in the text of an Ingress.
var pathStart = regexp.MustCompile(`(?:^|[ ^!])(/[-\w./]*|api)`)

// generate returns requests for the paths that the Ingresses mention, and for near misses.
func generate(documents []analyze.Document) (list []simulate.Request) {
	paths, conditions := map[string][]string{}, map[string]bool{}
	for _, d := range documents {
		o, is := d.Object.(*networkingv1.Ingress)
		if !is {
			continue
		}
		for _, r := range o.Spec.Rules {
			texts := []string{"/", "/other"}
			for _, value := range o.Annotations {
				texts = append(texts, value)
			}
			for _, p := range deref(r.HTTP).Paths {
				texts = append(texts, p.Path)
			}
			host := strings.Replace(expansion.HostName(r.Host), "*", "any", 1)
			hosts := []string{host}
			for name, value := range o.Annotations {
				conditions[host] = conditions[host] || regexp.MustCompile(`canary|cors|\$http_|method`).MatchString(name+value)
				if strings.HasSuffix(name, "/server-alias") {
					hosts = append(hosts, "www."+host, strings.Fields(strings.ReplaceAll(value, ",", " ") + " " + host)[0])
				}
			}
			for _, found := range pathStart.FindAllStringSubmatch(strings.Join(texts, " "), -1) {
				for _, h := range hosts {
					paths[h] = slice.AppendNew(paths[h], "/"+strings.Trim(found[1], "/"))
				}
			}
		}
	}
	variants := []simulate.Request{{Method: "POST"}, {Method: "OPTIONS"}, {Method: "PROPFIND"}}
	for _, h := range []route.Header{{Name: "user-agent", Value: "a Bot"}, {Name: "x-token", Value: "1"}, {Name: "x-canary", Value: "always"}, {Name: "x-canary", Value: "never"}} {
		variants = append(variants, simulate.Request{Method: "GET", Headers: []route.Header{h}}, simulate.Request{Method: "OPTIONS", Headers: []route.Header{h}})
	}
	for _, host := range key.Sorted(paths, strings.Compare) {
		for _, p := range slices.Sorted(slices.Values(paths[host])) {
			add := func(r simulate.Request, path string) {
				r.Client, r.Authority, r.Path = netip.MustParseAddr("203.0.113.1"), host, path
				plain := r
				r.Secure = true
				list = append(list, plain, r)
			}
			short := strings.TrimSuffix(p, "/")
			for _, path := range slices.Compact([]string{p, short + "/", p + "x", short + "/a/b.php", strings.ToUpper(p), "/" + p, short + "%2Fx"}) {
				add(simulate.Request{Method: "GET"}, path)
			}
			add(simulate.Request{Method: "GET", Query: "?debug=1"}, short+"/x")
			if conditions[host] || p == "/" {
				for _, r := range variants {
					add(r, p)
				}
			}
		}
	}
	return list
}

// explained reports whether the general notes cover a difference.
func explained(r simulate.Request, before, after outcome) bool {
	if before.guard || after.guard || strings.Contains(r.Path, "//") || strings.Contains(r.Path, "%2F") {
		return !widens(before, after)
	}
	return strings.HasSuffix(r.Path, "/") && strings.Contains(before.actions, " 308 ") && strings.Replace(after.actions, "/ ", " ", 1) == before.actions
}

var (
	denial      = regexp.MustCompile(`^\[1.00 [45]`)
	restriction = regexp.MustCompile(fmt.Sprintf("addresses|stage:[%d%d]", stage.Authenticate, stage.Authorize))
)

// widens reports whether a request reaches a backend past a denial or a check.
func widens(before, after outcome) bool {
	return after.reaches && (denial.MatchString(before.actions) || restriction.MatchString(before.checks) && before.checks != after.checks)
}

const chartGatewayManifest = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: %[1]s, name: %[2]s}
spec: {backends: {allowUnverifiedTLS: true, allowExternalNames: true}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: %[1]s, name: %[2]s}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: %[2]s}}
  allowedListeners: {namespaces: {from: All}}
  listeners:
    - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
    - {name: https, port: 443, protocol: HTTPS, allowedRoutes: {namespaces: {from: All}}, tls: {certificateRefs: [{name: default}]}}
`

// comparison holds the objects before a migration, and what they do with the generated requests.
type comparison struct {
	config    Config
	documents []analyze.Document
	installed []analyze.Document // the Gateway and its parameters
	gateway   key.Name
	requests  []simulate.Request
	before    []outcome
}

func newComparison(t *testing.T, c Config, documents []analyze.Document) *comparison {
	x := &comparison{config: c, documents: documents, requests: generate(documents)}
	p, err := newPlan(&x.config, documents)
	must.NoError(t, err)
	x.gateway = p.gateway
	for _, d := range documents {
		if p, is := d.Object.(*configv1.IngressParameters); is {
			x.gateway = gatewayOf(p)
		}
	}
	x.installed = load(t, fmt.Sprintf(chartGatewayManifest, x.gateway.Namespace, x.gateway.Name), 0)
	parameters := &x.installed[0].Object.(*configv1.GatewayParameters).Spec
	for _, class := range p.classes {
		parameters.Clients = class.controller.Settings.Gateway.Clients
	}
	x.before = evaluate(t, x.translate(t, p.documents), x.gateway, x.requests)
	return x
}

// move converts some Ingresses, or all, and replaces them with the result.
func (x *comparison) move(t *testing.T, documents []analyze.Document, selection []key.Name, created int64) (migrate.Result, []analyze.Document) {
	c := config(t)
	c.Ingresses, c.ParametersMerged = selection, x.config.ParametersMerged
	result := must.Get(Convert(c, slices.Concat(x.installed, documents)))(t)
	kept := slices.DeleteFunc(slices.Clone(documents), func(d analyze.Document) bool { return c.selects(d.Key) })
	for _, d := range load(t, string(must.Get(result.YAML())(t)), created) {
		kept = append(slices.DeleteFunc(kept, func(o analyze.Document) bool { return o.Key == d.Key }), d)
	}
	return result, kept
}

// translate returns the state of the Gateway with some documents.
func (x *comparison) translate(t *testing.T, documents []analyze.Document) *analyze.Translation {
	return must.Get(analyze.Translate(x.config.Analysis, slices.Concat(x.installed, documents)))(t)
}

// check compares the outcomes. If the notes announce differences, it only requires that none widens access.
func (x *comparison) check(t *testing.T, after *analyze.Translation, exact bool) {
	failures := 0
	for i, got := range evaluate(t, after, x.gateway, x.requests) {
		r, want := x.requests[i], x.before[i]
		if got != want && !explained(r, want, got) && (exact || widens(want, got)) {
			if failures++; failures <= 4 {
				t.Errorf("%s %s%s%s (TLS %t) %v:\n Ingress: %+v\n  routes: %+v", r.Method, r.Authority, r.Path, r.Query, r.Secure, r.Headers, want, got)
			}
		}
	}
}

// announces reports whether a result says that some requests go elsewhere.
func announces(result migrate.Result) bool {
	elsewhere := regexp.MustCompile(`takes requests from|deleting the Ingress|no longer reach|cannot match the method|only the path is compared`)
	return result.Errors() > 0 || slices.ContainsFunc(result, func(s migrate.Section) bool {
		return slices.ContainsFunc(s.Notes, func(n migrate.Note) bool { return elsewhere.MatchString(n.Message) })
	})
}

func TestRoutesServeRequestsLikeTheirIngresses(t *testing.T) {
	for _, name := range fixtures(t) {
		t.Run(name, func(t *testing.T) {
			x := newComparison(t, config(t), load(t, fixture(t, name), 1000))
			if name == "rewrites" { // the note for the leading slash covers these
				x.skip(func(r simulate.Request) bool {
					return r.Authority == "strip.example.com" && regexp.MustCompile(`(?i)^/any($|[^/])`).MatchString(r.Path)
				})
			}
			result, documents := x.move(t, x.documents, nil, 3000)
			if announces(result) != (name == "errors") {
				t.Errorf("unexpected notes: %+v", result)
			}
			after := x.translate(t, documents)
			x.check(t, after, name != "errors")
			for _, f := range after.Findings {
				if f.Severity.AtLeast(code.Warning) && f.Code != code.ControllerDiffers { // the ConfigMap stays in the input
					t.Errorf("analyze reports %+v", f)
				}
			}
		})
	}
}

func (x *comparison) skip(omit func(simulate.Request) bool) {
	for i, r := range slices.Backward(x.requests) {
		if omit(r) {
			x.requests, x.before = slices.Delete(x.requests, i, i+1), slices.Delete(x.before, i, i+1)
		}
	}
}

func TestIngressesOfOneHostMoveOneAtATime(t *testing.T) {
	for name, c := range map[string]struct {
		fixture string
		steps   [][]string
		exact   int // the number of steps that change nothing
	}{
		"the certificate first":         {"shared", [][]string{{"shop/web", "shop/web-canary"}, {"shop/help"}, {"ops/admin"}}, 0}, // the others lose their redirect
		"the certificate last":          {"shared", [][]string{{"shop/help"}, {"ops/admin"}}, 2},
		"the longest expressions first": {"sharedregex", [][]string{{"shop/keys"}, {"shop/public"}, {"shop/admin"}}, 2},
		"the shortest expression first": {"sharedregex", [][]string{{"shop/admin"}}, 0},
		"a host below a wildcard":       {"standard", [][]string{{"shop/tenants", "shop/site"}, {"vip/vip"}}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			x := newComparison(t, config(t), load(t, fixture(t, c.fixture), 1000))
			documents, exact := x.documents, true
			for i, step := range c.steps {
				var selection []key.Name
				for _, text := range step {
					n, _ := key.ParseName(text)
					selection = append(selection, n)
				}
				var result migrate.Result
				result, documents = x.move(t, documents, selection, 3000+int64(i))
				if exact = exact && !announces(result); i < c.exact != exact {
					t.Errorf("step %d announces no difference: %t:\n%s", i, exact, must.Get(result.YAML())(t))
				}
				if slices.ContainsFunc(documents, func(d analyze.Document) bool { return d.Key == selection[0].Object(object.Ingress) }) {
					t.Fatalf("step %d has kept its Ingress", i)
				}
				x.check(t, x.translate(t, documents), exact)
			}
		})
	}
}
