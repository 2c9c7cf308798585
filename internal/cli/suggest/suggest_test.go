package suggest

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/test/framework/must"
)

const domain = "cluster.local"

var (
	start     = time.Date(2026, 1, 2, 3, 4, 0, 0, time.UTC)
	update    = flag.Bool("update", false, "rewrite the goldens")
	validator = sync.OnceValues(crd.Own)
)

func newSurvey() *Survey { return New("shop", NewCluster(remote.Settings{TrustDomain: domain})) }

func identity(namespace, account string) string {
	return mesh.AccountIdentity(domain, namespace, account)
}

// controlledBy takes an owner as "Kind/name", which is also its UID.
func controlledBy(owner string) []metav1.OwnerReference {
	if kind, name, found := strings.Cut(owner, "/"); found {
		return []metav1.OwnerReference{{Kind: kind, Name: name, UID: types.UID(owner), Controller: new(true)}}
	}
	return nil
}

func addPod(s *Survey, name, owner string, labels map[string]string) {
	s.AddPod(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, UID: types.UID(name), Labels: labels, OwnerReferences: controlledBy(owner)},
		Status:     corev1.PodStatus{PodIP: "10.9.0.1"},
	})
}

func addOwner(t *testing.T, s *Survey, id, parent, spec string) {
	var o Owner
	must.NoError(t, yaml.Unmarshal([]byte("spec: "+spec), &o))
	o.Kind, o.Name, _ = strings.Cut(id, "/")
	o.UID, o.OwnerReferences = types.UID(id), controlledBy(parent)
	s.AddOwner(o)
}

// record aggregates calls as an agent does. Paths that start with /pkg. are gRPC.
func record(calls ...mesh.Call) []observe.Call {
	var all observe.Calls
	for _, c := range calls {
		all.Add(observe.Classify(c, strings.HasPrefix(c.Path, "/pkg."), false))
	}
	return all.List()
}

// enforce validates the printed policies against the CRDs and the size limits, and returns their sums once enforced.
func enforce(t *testing.T, text string) (*mesh.Rules, *mesh.Egress) {
	t.Helper()
	var access, egress []podpolicy.Policy
	for _, doc := range strings.Split(text, "\n---\n")[1:] {
		data, u := must.OrPanic(yaml.YAMLToJSONStrict([]byte(doc))), &unstructured.Unstructured{}
		must.NoError(t, u.UnmarshalJSON(data))
		if unknown, errs := must.OrPanic(validator()).Admit(t.Context(), u, nil); len(unknown)+len(errs) > 0 {
			t.Fatalf("the CRD reports %v and %v for\n%s", unknown, errs, doc)
		}
		if mode, _, _ := unstructured.NestedString(u.Object, "spec", "mode"); mode != "Audit" {
			t.Fatalf("the mode is %q in\n%s", mode, doc)
		}
		in, out := &configv1.AccessPolicy{}, &configv1.EgressPolicy{}
		if u.GetKind() == "AccessPolicy" {
			must.NoError(t, json.Unmarshal(data, in))
			in.Spec.Mode = configv1.PolicyModeEnforce
			access = append(access, podpolicy.Compile(in, "", domain))
		} else {
			must.NoError(t, json.Unmarshal(data, out))
			out.Spec.Mode = configv1.PolicyModeEnforce
			egress = append(egress, podpolicy.Compile(out, "", domain))
		}
	}
	a, e := podpolicy.SumAccess(access, "", domain), podpolicy.SumEgress(egress)
	if a.Rules == nil || e.Rules == nil || a.TooManyGrants || a.TooManyRules || e.TooManyRules {
		t.Fatalf("a policy is missing or too large:\n%s", text)
	}
	return a.Rules, e.Rules
}

// suggestFor returns the YAML for one workload with a pod for each report.
func suggestFor(replicas ...observe.Pod) string {
	s := newSurvey()
	for i, p := range replicas {
		p.UID = fmt.Sprint("web-", i)
		addPod(s, p.UID, "", map[string]string{"app": "web"})
		s.AddReading(p.UID, observe.Report{Pods: []observe.Pod{p}}, nil)
	}
	return must.OrPanic(s.Result(start, start).YAML())
}

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

type shape struct{ calls, namespaces, accounts, ports, words, oddOneIn int }

func (s shape) call(r *rand.Rand) mesh.Call {
	word := func() string { return fmt.Sprint("w", r.IntN(s.words)) }
	c := mesh.Call{
		Identity: identity(fmt.Sprint("n", r.IntN(s.namespaces)), fmt.Sprint("a", r.IntN(s.accounts))), Port: uint32(8000 + r.IntN(s.ports)),
		Method: pick(r, "GET", "GET", "POST", "M-SEARCH"),
	}
	odd := func() bool { return r.IntN(s.oddOneIn) == 0 }
	for range 1 + r.IntN(5) {
		segment := pick(r, word(), word(), word(), fmt.Sprint(r.Uint32()))
		if odd() {
			segment = pick(r, "", "..", ".", "%2e", "a%2Fb", "%41", "%", "a;b=c", ";x", `a\b`, "é", "%C3%a9", "%20x", "a*", "{a", "'", `"`, "#", "a b", "\n---", ":", "&a", "!!x", "%25", "c%23", "1%3F", "a-B7xk2Qd9.js",
				strings.Repeat("x", 300), strings.Repeat("%2f", 100), strings.Repeat("y/", 200)+"y")
		}
		c.Path += "/" + segment
	}
	switch unusual, kind := odd(), r.IntN(3); {
	case r.IntN(5) == 0:
		c.Method, c.Path = "POST", "/pkg."+word()+"/"+word()
	case unusual && kind == 0:
		c.Method = pick(r, "get", "X1", strings.Repeat("A", 40), "CONNECT")
	case unusual && kind == 1:
		c.Upgrade = pick(r, "WebSocket", "SPDY/3.1")
	case unusual && odd():
		c.Method, c.Path = "", ""
	}
	return c
}

func TestEnforcedPoliciesAllowEveryCallThatWasSeen(t *testing.T) {
	for name, c := range map[string]struct {
		shape
		seeds uint64
		note  string
	}{
		"odd requests":    {shape{6, 1, 3, 2, 3, 4}, 60, ""},
		"many siblings":   {shape{400, 1, 1, 1, 200, 1 << 30}, 1, "{id}"},
		"many paths":      {shape{700, 1, 8, 1, 12, 1 << 30}, 1, "wider patterns"},
		"many callers":    {shape{200, 1, 70, 1, 2, 1 << 30}, 1, "share their requests"},
		"many ports":      {shape{200, 1, 2, 50, 3, 100}, 1, "whole ports"},
		"many grants":     {shape{900, 2, 100, 40, 3, 100}, 1, "whole namespaces"},
		"many namespaces": {shape{900, 600, 1, 40, 3, 100}, 1, "all callers"},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range c.seeds {
				r, calls := rand.New(rand.NewPCG(seed, 0)), make([]mesh.Call, c.calls)
				for i := range calls {
					calls[i] = c.call(r)
				}
				text := suggestFor(observe.Pod{Calls: record(calls[:len(calls)/3]...)}, observe.Pod{Calls: record(calls[len(calls)/3:]...)})
				rules, _ := enforce(t, text)
				for _, call := range calls {
					if allowed, _ := rules.Decide(call); !allowed {
						t.Fatalf("seed %d: %+v is denied by\n%s", seed, call, text)
					}
				}
				if !strings.Contains(text, c.note) {
					t.Errorf("seed %d: %q is missing in\n%s", seed, c.note, text)
				}
			}
		})
	}
}

func TestEnforcedPoliciesAllowEveryDestinationThatWasSeen(t *testing.T) {
	for _, c := range []struct {
		hosts, ports int
		name, note   string
	}{
		{200, 1, "h%d.example.com", "h199.example.com"},
		{600, 1, "", "10.0.2.0/24"},
		{600, 1, "h%d.example.com", "*.example.com"},
		{600, 1, "example%d.com", "all addresses"},
		{2, 600, "h%d.example.com", "all ports"},
		{2, 2, "bad name %d\n", "10.0.0.1/32"},
	} {
		var seen []observe.Outside
		for i := range c.hosts * c.ports {
			host := i % c.hosts
			o := observe.Outside{Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(host >> 8), byte(host)}), uint16(1+i/c.hosts))}
			if c.name != "" {
				o.Names = []string{fmt.Sprintf(c.name, host)}
			}
			seen = append(seen, o)
		}
		text := suggestFor(observe.Pod{Outside: seen})
		_, egress := enforce(t, text)
		for _, o := range seen {
			if port := uint32(o.Address.Port()); !egress.Allows(o.Address.Addr().String(), port) && (len(o.Names) == 0 || !egress.Allows(o.Names[0], port)) {
				t.Fatalf("%+v is denied by\n%s", o, text)
			}
		}
		if !strings.Contains(text, c.note) {
			t.Errorf("%q is missing in\n%s", c.note, text)
		}
	}
}

func TestRequestsDoNotWidenRules(t *testing.T) {
	rules, _ := enforce(t, suggestFor(observe.Pod{Calls: record(get("/*"), get("/{x}"), get("/orders/*"), get("/orders/7/items"), get("/v1/oauth2"))}))
	post, stranger, port := get("/v1/oauth2"), get("/v1/oauth2"), get("/v1/oauth2")
	post.Method, stranger.Identity, port.Port = "POST", identity("shop", "other"), 81
	for _, call := range []mesh.Call{get("/admin"), get("/orders/7"), get("/orders/7/items/x"), get("/v2/oauth2"), get("/v1/other"), post, stranger, port} {
		if allowed, rule := rules.Decide(call); allowed {
			t.Errorf("%s allows %+v", rule, call)
		}
	}
}

func TestOutputOfANamespace(t *testing.T) {
	s := newSurvey()
	addOwner(t, s, "Deployment/web", "", `{selector: {matchLabels: {app: web}}}`)
	addOwner(t, s, "ReplicaSet/web-a", "Deployment/web", `{selector: {matchLabels: {app: web, pod-template-hash: a}}}`)
	addOwner(t, s, "ReplicaSet/web-b", "Deployment/web", `{selector: {matchLabels: {app: web, pod-template-hash: b}}}`)
	addOwner(t, s, "StatefulSet/db", "", `{selector: {matchExpressions: [{key: app, operator: In, values: [db]}]}}`)
	addOwner(t, s, "CronJob/report", "", `{jobTemplate: {spec: {template: {metadata: {labels: {app: web, task: report}}}}}}`)
	addOwner(t, s, "Job/report-1", "CronJob/report", `{template: {metadata: {labels: {app: web, task: report, job-name: report-1, controller-uid: u}}}}`)
	addOwner(t, s, "CronJob/nightly", "", `{}`)
	addPod(s, "web-a-1", "ReplicaSet/web-a", map[string]string{"app": "web", "pod-template-hash": "a"})
	addPod(s, "web-b-1", "ReplicaSet/web-b", map[string]string{"app": "web", "pod-template-hash": "b"})
	addPod(s, "db-0", "StatefulSet/db", map[string]string{"app": "db", "statefulset.kubernetes.io/pod-name": "db-0"})
	addPod(s, "report-1-x", "Job/report-1", map[string]string{"app": "web", "task": "report", "job-name": "report-1"})
	addPod(s, "debug", "", nil)
	addPod(s, "legacy", "", map[string]string{"app": "legacy"})
	gateway, cart, scraper := identity("aether-system", "aether-proxy"), identity("shop", "cart"), netip.MustParseAddr("10.1.0.9")
	call := func(from, method, path string) mesh.Call {
		return mesh.Call{Identity: from, Port: 8080, Method: method, Path: path}
	}
	pod := func(name string, calls ...mesh.Call) observe.Pod {
		return observe.Pod{Name: name, UID: name, Calls: record(calls...)}
	}
	old := pod("web-a-1", call(gateway, "GET", "/"), call(gateway, "GET", "/orders/17"), call(gateway, "GET", "/*"), call(cart, "POST", "/pkg.Orders/Create"))
	old.Plaintext = []observe.Plaintext{{Source: scraper, Port: 9090}, {Source: netip.MustParseAddr("192.0.2.1"), Port: 8081}}
	old.Calls = append(old.Calls, record(mesh.Call{Identity: cart, Port: 9090, Method: "GET", Path: "/metrics"})...)
	old.Calls = append(old.Calls, observe.Call{Flow: observe.Flow{Identity: identity("lab", "scan"), Port: 8080, Kind: observe.Denied}})
	next := pod("web-b-1", call(gateway, "DELETE", "/orders/0f8fad5b-d9cb-469f-a165-70867728950e"), call(cart, "POST", "/pkg.Orders/Get"))
	next.Outside = []observe.Outside{
		{Address: netip.MustParseAddrPort("203.0.113.1:443"), Names: []string{"pay.example.com"}},
		{Address: netip.MustParseAddrPort("[2001:db8::1]:25")},
		{Address: netip.MustParseAddrPort("203.0.113.2:443"), Names: []string{"ads.example.com"}, Denied: true},
	}
	s.cluster.pods[scraper], s.Enforced["db-suggested"] = "monitoring/prometheus-0", true
	s.AddReading("a", observe.Report{Since: start, Pods: []observe.Pod{old, pod("debug"), pod("brief")}}, nil)
	s.AddReading("a", observe.Report{Since: start.Add(time.Minute), Problems: []string{"overflow\nkind: Secret\u2028"}, Pods: []observe.Pod{
		next, pod("report-1-x"), pod("db-0", mesh.Call{Identity: identity("shop", "web"), Port: 5432}),
	}}, nil)
	s.AddReading("b", observe.Report{}, errors.New("connection refused"))
	text := must.OrPanic(s.Result(start, start.Add(5*time.Minute)).YAML())
	enforce(t, text)
	const golden = "testdata/namespace.out.yaml"
	if *update {
		must.NoError(t, os.WriteFile(golden, []byte(text), 0o600))
	}
	if diff := cmp.Diff(string(must.OrPanic(os.ReadFile(golden))), text); diff != "" {
		t.Errorf("%s differs; rerun with -update:\n%s", golden, diff)
	}
}
