package suggest

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func get(path string) mesh.Call {
	return mesh.Call{Identity: identity("shop", "cart"), Port: 80, Method: "GET", Path: path}
}

// release replaces each placeholder, such as <x8>, with a hash of that alphabet and length.
func release(r *rand.Rand, layout string) (calls []mesh.Call) {
	const upper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	alphabets := map[byte]string{'x': "0123456789abcdef", 'u': upper + "234567", 'b': upper + strings.ToLower(upper) + "0123456789-_"}
	layout = regexp.MustCompile(`<\w+>`).ReplaceAllStringFunc(layout, func(placeholder string) (hash string) {
		for range must.OrPanic(strconv.Atoi(placeholder[2 : len(placeholder)-1])) {
			hash += string(pick(r, []byte(alphabets[placeholder[1]])...))
		}
		return hash
	})
	for path := range strings.FieldsSeq(layout) {
		calls = append(calls, get(path))
	}
	return calls
}

func TestRulesAllowTheAssetsOfTheNextRelease(t *testing.T) {
	for name, layout := range map[string]string{
		"Vite":    "/assets/index-<b8>.js /assets/index-<b8>.css /assets/inter-<b8>.woff2",
		"webpack": "/main.<x20>.js /<x20>.png /static/js/787.<x8>.chunk.js /css/app.<x8>.css /js/vendors~app.<x6>.js.map",
		"Next.js": "/_next/static/<b21>/_buildManifest.js /_next/static/chunks/app/%5Bslug%5D/page-<x16>.js /_next/data/<b21>/cart.json",
		"Nuxt":    "/_nuxt/<b8>.js /_nuxt/entry.<b8>.css",
		"Angular": "/main-<u8>.js /styles-<u8>.css /de/runtime.<x16>.js /media/icons-<u8>.woff2",
		"Rails":   "/assets/application-<x64>.css /assets/controllers/cart_controller-<x8>.js /packs/js/app-<x20>.js",
		"Django":  "/static/admin/css/base.<x12>.css /static/jquery.min.<x12>.js",
		"esbuild": "/build/entry.client-<u8>.js /build/_shared/chunk-<u8>.js",
	} {
		for seed := range uint64(4) {
			r := rand.New(rand.NewPCG(seed, 0))
			watched := release(r, layout+" /robots.txt /api/settings.json /tags/c%23/posts")
			text := suggestFor(observe.Pod{Calls: record(watched...)})
			rules, _ := enforce(t, text)
			for _, call := range append(watched, release(r, layout)...) {
				if allowed, _ := rules.Decide(call); !allowed {
					t.Fatalf("%s: %s is denied by\n%s", name, call.Path, text)
				}
			}
			for _, call := range release(r, "/admin /admin;.js /admin%3F.js /.env /de/admin /api/users.json /_next/image /build/start") {
				if allowed, _ := rules.Decide(call); allowed {
					t.Fatalf("%s: %s is allowed by\n%s", name, call.Path, text)
				}
			}
		}
	}
}

func externalName(namespace, name, target string) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeExternalName, ExternalName: target},
	}
}

// addWeb adds the one observed pod of a survey.
func addWeb(s *Survey, spec corev1.PodSpec, seen observe.Pod) {
	seen.UID = "web"
	s.AddPod(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "web", UID: "web", Labels: map[string]string{"app": "web"}}, Spec: spec})
	s.AddReading("a", observe.Report{Pods: []observe.Pod{seen}}, nil)
}

func TestRulesAllowEveryConnectionAlsoAfterAFailover(t *testing.T) {
	for seed := range uint64(60) {
		r, s := rand.New(rand.NewPCG(seed, 0)), newSurvey()
		var seen observe.Pod
		var container corev1.Container
		var connections []mesh.Connection
		zone := map[string][]netip.Addr{}
		for i := range 8 {
			name, ip, port := fmt.Sprint("h", i, ".example.com"), netip.AddrFrom4([4]byte{203, 0, 113, byte(i)}), pick[uint16](r, 80, 443, 22, 3306, 5432, 8080)
			zone[name] = []netip.Addr{ip}
			o := observe.Outside{Address: netip.AddrPortFrom(ip, port), Names: []string{name}}
			for range 1 + r.IntN(2) {
				sent := observe.Opening{Sent: pick(r, mesh.SentTLS, mesh.SentHTTP, mesh.SentHTTP10, mesh.SentProxy), Name: pick(r, name, name, "", "h0.example.com")}
				sent = pick(r, sent, sent, observe.Opening{Sent: pick(r, mesh.SentOther, mesh.SentNothing)})
				o.Openings = append(o.Openings, sent)
				connections = append(connections, mesh.Connection{Address: ip, Port: uint32(port), Resolved: []string{name}, Sent: sent.Sent, Claimed: sent.Name})
			}
			if r.IntN(3) == 0 {
				s.cluster.AddService(externalName("shop", fmt.Sprint("s", i), name+"."))
				o.Names = []string{fmt.Sprint("s", i, ".shop.svc.cluster.local")}
			} else {
				container.Env = append(container.Env, corev1.EnvVar{Name: "DB_HOST", Value: name})
			}
			if r.IntN(3) == 0 { // a pooled connection
				o.Names, o.Openings = nil, []observe.Opening{{Sent: mesh.SentUnknown}}
			}
			seen.Outside = append(seen.Outside, o)
		}
		addWeb(s, corev1.PodSpec{Containers: []corev1.Container{container}}, seen)
		for _, name := range s.Candidates() {
			s.AddLookups(observe.Lookups{Addresses: map[string][]netip.Addr{name: zone[name]}})
		}
		text := must.OrPanic(s.Result(start, start).YAML())
		_, egress := enforce(t, text)
		for _, c := range connections {
			for _, c.Address = range []netip.Addr{c.Address, netip.MustParseAddr("198.51.100.1")} {
				if d := egress.Decide(c); !d.Allowed || d.Delayed || d.Polled || d.OtherServer {
					t.Fatalf("seed %d: %+v gets %+v from\n%s", seed, c, d, text)
				}
			}
		}
	}
}

func TestAnAddressWithoutANameIsReportedUnlessItIsFixed(t *testing.T) {
	s := newSurvey()
	s.cluster.AddService(externalName("other", "db", "other.example.com"))
	s.AddConfigMap(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "used"}, Data: map[string]string{"app.yaml": "db:\n  host: db.example.com"}})
	s.AddConfigMap(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "unused"}, Data: map[string]string{"HOST": "unused.example.com"}})
	var spec corev1.PodSpec
	must.NoError(t, yaml.Unmarshal([]byte(`{hostAliases: [{ip: 192.0.2.2}], volumes: [{configMap: {name: used}}]}`), &spec))
	addWeb(s, spec, observe.Pod{Outside: []observe.Outside{{Address: netip.MustParseAddrPort("192.0.2.1:5432")}, {Address: netip.MustParseAddrPort("192.0.2.2:443")}}})
	if got := s.Candidates(); !slices.Equal(got, []string{"db.example.com"}) {
		t.Errorf("the candidates are %q", got)
	}
	if text := s.Result(start, start).Summary(); !strings.Contains(text, "called 192.0.2.1:5432") || strings.Contains(text, "192.0.2.2") {
		t.Errorf("want only the first address in\n%s", text)
	}
}

func TestWildcardsStillMatchDatabases(t *testing.T) {
	var seen observe.Pod
	for i := range mesh.MaxOutside + 1 {
		seen.Outside = append(seen.Outside, observe.Outside{Address: netip.MustParseAddrPort("192.0.2.1:3306"), Names: []string{fmt.Sprint("h", i, ".example.com")}})
	}
	_, egress := enforce(t, suggestFor(seen))
	if !egress.Decide(mesh.Connection{Port: 3306, Resolved: []string{"h1.example.com"}, Sent: mesh.SentNothing}).Allowed {
		t.Errorf("%+v denies the connection", egress)
	}
}

func TestNoOverlappingPolicyHasRequestRulesOnAPlaintextPort(t *testing.T) {
	s := newSurvey()
	addPod(s, "web", "", map[string]string{"app": "web"})
	addPod(s, "canary", "", map[string]string{"app": "web", "track": "canary"})
	s.AddReading("a", observe.Report{Pods: []observe.Pod{
		{UID: "web", Calls: record(get("/"))}, {UID: "canary", Plaintext: []observe.Plaintext{{Source: netip.MustParseAddr("192.0.2.1"), Port: 80}}},
	}}, nil)
	if text := must.OrPanic(s.Result(start, start).YAML()); strings.Contains(text, "http:") || !strings.Contains(text, "- port: 80") {
		t.Errorf("want an open port without request rules in\n%s", text)
	}
}

func TestAWorkloadWithOnlyPlaintextCallersIsIsolated(t *testing.T) {
	rules, _ := enforce(t, suggestFor(observe.Pod{Plaintext: []observe.Plaintext{{Source: netip.MustParseAddr("192.0.2.1"), Port: 9443}}}))
	if allowed, _ := rules.Decide(get("/")); allowed {
		t.Error("another port is open")
	}
}

func TestOnlyHostsAreLookedUp(t *testing.T) {
	for setting, want := range map[string]string{
		"URL=postgres://first.last:1.two@DB.example.com/shop.v1": "db.example.com",
		"DSN=app:one.two@tcp(db.example.com:3306)/shop":          "db.example.com",
		"DSN=host=db.example.com password=one.two:3":             "db.example.com",
		"DSN=Password=one.two;Server=tcp:db.example.com,1433":    "db.example.com",
		"KAFKA=a.example.com:9092,b.example.com:9092":            "a.example.com b.example.com",
		"psql -h db.example.com -f init.sql":                     "db.example.com",
		"REDIS_ADDR=192.0.2.1":                                   "192.0.2.1",
		"SERVER_TOKEN=aaa.bbb.ccc":                               "",
		"LICENSE=aaa.bbb":                                        "",
	} {
		if got := strings.Join(hostsIn(setting), " "); got != want {
			t.Errorf("%s gives %q, want %q", setting, got, want)
		}
	}
}

func TestAdditions(t *testing.T) {
	c, closed := NewCluster(remote.Settings{TrustDomain: domain}), NewCluster(remote.Settings{NoPlaintextPorts: true})
	for _, name := range []string{"cart", "mail"} {
		c.AddPod(&corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: map[string]string{"pod-template-hash": "a"}, OwnerReferences: controlledBy("ReplicaSet/" + name + "-a")},
			Spec:       corev1.PodSpec{ServiceAccountName: "cart"}, Status: corev1.PodStatus{PodIP: "10.0.0.1"},
		})
	}
	scraper := observe.Plaintext{Source: netip.MustParseAddr("10.0.0.1"), Port: 9090}
	site := observe.Outside{Address: netip.MustParseAddrPort("192.0.2.1:443"), Names: []string{"a.test"}, Denied: true}
	site.Openings = []observe.Opening{{Sent: mesh.SentTLS, Name: "a.test"}, {Sent: mesh.SentUnknown}}
	for name, want := range map[string]struct {
		got          Addition
		fields, note string
	}{
		"a shared ServiceAccount": {c.AllowCall(record(get("/a"))[0]), "paths: - /a", "Deployment cart, Deployment mail"},
		"plaintext":               {c.AllowPlaintext(scraper), "plaintextPorts: - port: 9090", "every address"},
		"forbidden plaintext":     {closed.AllowPlaintext(scraper), "{}", "mesh.allowPlaintextPorts"},
		"a port of the mesh":      {c.AllowPlaintext(observe.Plaintext{Port: mesh.InboundPort}), "{}", "belongs to the mesh"},
		"a pod":                   {c.AllowOutside(observe.Outside{Address: netip.MustParseAddrPort("10.0.0.1:80")}), "allowClusterPods: true", "shop/mail"},
		"TLS with its name":       {c.AllowOutside(site), "hostnames: - a.test ports: - 443", ""},
	} {
		fields := strings.Join(strings.Fields(string(must.OrPanic(yaml.Marshal(want.got)))), " ")
		if !strings.Contains(fields, want.fields) || !strings.Contains(fmt.Sprint(want.got.Notes), want.note) {
			t.Errorf("%s gives %s with %q", name, fields, want.got.Notes)
		}
	}
}
