package instance

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
)

func TestIgnoredSettingsAndOtherClassesAreNotProblems(t *testing.T) {
	ingress := func(name, kind, status, reason string) inspect.StatusDocument {
		const text = `{"parents": [{"parentRef": {"name": "web"}, "conditions": [{"type": %q, "status": %q, "reason": %q, "message": "why"}]}]}`
		return inspect.StatusDocument{Kind: "Ingress", Namespace: "shop", Name: name, Status: fmt.Appendf(nil, text, kind, status, reason)}
	}
	f := Findings{Settled: true, Idle: []string{"Ingress/shop/other"}, Documents: []inspect.StatusDocument{
		ingress("closed", "PartiallyInvalid", "True", "UnsupportedSetting"), ingress("served", "config.aether.io/Effective", "False", "SettingIgnored"),
	}}.WithIngressNotes()
	if got := f.ProblemLines(); len(got) != 1 || !strings.HasPrefix(got[0], "Ingress/shop/closed: ") {
		t.Errorf("problems: %q", got)
	}
	if got := f.ignoredLines(); len(got) != 2 || got[0] != "Ingress/shop/served: SettingIgnored: why" || !strings.HasPrefix(got[1], "Ingress/shop/other: has no effect: no IngressClass") {
		t.Errorf("ignored: %q", got)
	}
}

func TestStatusSelectsObjects(t *testing.T) {
	all := Findings{Idle: []string{"HTTPRoute/b/lost"}, Problems: []Problem{{Object: "HTTPRoute/b/new"}, {File: "a.yaml"}}, Documents: []inspect.StatusDocument{
		{Kind: "Gateway", Namespace: "default", Name: "web"},
		{Kind: "GatewayClass", Name: "coxswain"},
		{Kind: "HTTPRoute", Namespace: "a", Name: "shop"},
		{Kind: "HTTPRoute", Namespace: "b", Name: "shop"},
	}}
	for typed, want := range map[string]string{
		"":                       "Gateway/default/web GatewayClass/coxswain HTTPRoute/a/shop HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"httproutes":             "HTTPRoute/a/shop HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"gatewayclasses":         "GatewayClass/coxswain",
		"httproute shop":         "HTTPRoute/a/shop HTTPRoute/b/shop",
		"httproute b/shop":       "HTTPRoute/b/shop",
		"HTTPRoute/b/shop":       "HTTPRoute/b/shop",
		"gateway/web":            "Gateway/default/web",
		"GatewayClass/coxswain":  "GatewayClass/coxswain",
		"gc":                     "GatewayClass/coxswain",
		"httproute -n b":         "HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"-n b":                   "HTTPRoute/b/lost HTTPRoute/b/new HTTPRoute/b/shop",
		"httproute lost":         "HTTPRoute/b/lost",
		"httproute new":          "HTTPRoute/b/new",
		"gateway nope":           "no status found for gateway nope; available: default/web",
		"httproute -n c":         "no status found for httproute in namespace c; available: a/shop, b/lost, b/new, b/shop",
		"HTTPRoute/default/shop": "no status found for HTTPRoute default/shop; available: a/shop, b/lost, b/new, b/shop",
		"Service":                "no object of kind Service has a status; kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"httproutte":             "unknown kind httproutte; did you mean HTTPRoute? Kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"Collector":              "no status or problem found for Collector; kinds with a status: Gateway, GatewayClass, HTTPRoute",
		"-n B":                   `-n: "B" is not a valid namespace name; did you mean b?`,
		"httproute a/shop -n b":  "the namespace in httproute a/shop conflicts with -n b",
	} {
		t.Run(typed, func(t *testing.T) {
			args, namespace, _ := strings.Cut(typed, "-n ")
			q, err := ParseQuery(strings.Fields(args), namespace)
			found := all
			if err == nil {
				found, err = all.Pick(q)
			}
			got := found.Objects()
			if err != nil {
				got = []string{err.Error()}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func TestProblemsIncludeTheirLocation(t *testing.T) {
	var b bytes.Buffer
	f := Findings{Problems: []Problem{
		{Message: "is not there", Severity: "Refused"},
		{File: "a.yaml", Document: 2, Object: "Secret/default/s", Path: "data", Message: "is required", Severity: "Refused"},
		{File: "b.yaml", Message: "is not read", Severity: "Ignored"},
	}, Idle: []string{"Gateway/default/web"}, Settled: true}
	if err := f.Print(&b, Query{}); err != nil {
		t.Fatal(err)
	}
	want := `OBJECT               GENERATION  CONDITIONS
Gateway/default/web  -           none

Problems (3):
  Gateway/default/web: has no effect: its gatewayClassName does not refer to a GatewayClass managed by Aether
  manifest directory: is not there
  a.yaml (document 2): Secret/default/s: data: is required

Ignored (1):
  b.yaml: is not read
`
	if got := b.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// The status describes the last good version, so errors in the current manifest must be listed
// separately.
func TestStatusOfOneObjectIncludesFileProblems(t *testing.T) {
	f := Findings{Documents: []inspect.StatusDocument{{Kind: "HTTPRoute", Namespace: "default", Name: "shop", Status: json.RawMessage(`{}`)}}, Problems: []Problem{
		{File: "a.yaml", Document: 1, Object: "HTTPRoute/default/shop", Path: "spec.rules", Message: "is bad", Severity: "Refused"},
		{File: "a.yaml", Document: 2, Object: "HTTPRoute/default/other", Message: "is bad", Severity: "Refused"},
		{File: "b.yaml", Message: "is no YAML", Severity: "Refused"},
	}}
	q := Query{Kind: "httproute", Namespace: "default", Name: "shop"}
	f, err := f.Pick(q)
	if err != nil {
		t.Fatal(err)
	}
	var b bytes.Buffer
	if err := f.Print(&b, q); err != nil {
		t.Fatal(err)
	}
	want := `
# Problems (2):
#   a.yaml (document 1): HTTPRoute/default/shop: spec.rules: is bad
#   b.yaml: is no YAML
`
	if !strings.HasSuffix(b.String(), want) {
		t.Errorf("got %q, want %q at its end", b.String(), want)
	}
}

// A problem's subject need not be a Kubernetes object. It can be a collector, for example.
func TestStatusShowsProblemsOfSubjectsWithoutStatus(t *testing.T) {
	all := Findings{
		Settled:   true,
		Documents: []inspect.StatusDocument{{Kind: "GatewayClass", Name: "coxswain"}},
		Problems:  []Problem{{Object: "Collector/otel.example:4317", Message: "nothing arrives", Severity: "Warning"}},
	}
	for args, want := range map[string]string{
		"Collector":                   "\nProblems (1):\n  Collector/otel.example:4317: nothing arrives\n",
		"collector":                   "\nProblems (1):\n  Collector/otel.example:4317: nothing arrives\n",
		"Collector/otel.example:4317": "\n# Problems (1):\n#   Collector/otel.example:4317: nothing arrives\n",
	} {
		q, err := ParseQuery(strings.Fields(args), "")
		if err != nil {
			t.Fatal(err)
		}
		found, err := all.Pick(q)
		if err != nil {
			t.Fatal(err)
		}
		var b bytes.Buffer
		if err := found.Print(&b, q); err != nil || b.String() != want {
			t.Errorf("%s: got %q and %v, want %q", args, b.String(), err, want)
		}
	}
	var b bytes.Buffer
	q := Query{Namespace: "shop"}
	found, err := all.Pick(q)
	if err != nil {
		t.Fatal(err)
	}
	if err := found.Print(&b, q); err != nil || b.String() != "no object in namespace shop has a status\n" {
		t.Errorf("got %q and %v", b.String(), err)
	}
}

func TestStatusListsClusterProblems(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	unknown := `{"conditions":[{"type":"UnknownFields","status":"True","reason":"UnknownFields","message":"proxy.new"}]}`
	f := Findings{Settled: true, cluster: true, Documents: []inspect.StatusDocument{
		{Kind: "MeshConfig", Namespace: "shop", Name: "default", Status: json.RawMessage(unknown)},
	}, Problems: []Problem{
		{File: "Secret aether-system/ca", Message: "CA Secret absent and mode=external", Severity: "Refused"},
		{Object: "CustomResourceDefinition/gateways.gateway.networking.k8s.io", Message: "is not installed", Severity: "Refused"},
		{Object: "watch of HTTPRoute", Message: "may have stalled", Severity: "Warning"},
	}, lagging: []fleet.Proxy{{Peer: fleet.Peer{ID: "proxy-a"}, Laggard: fleet.LagNoAck, LaggardFrom: at}}}
	var b bytes.Buffer
	if err := f.Print(&b, Query{}); err != nil {
		t.Fatal(err)
	}
	want := `
Problems (5):
  MeshConfig/shop/default: UnknownFields: proxy.new
  Secret aether-system/ca: CA Secret absent and mode=external
  CustomResourceDefinition/gateways.gateway.networking.k8s.io: is not installed
  watch of HTTPRoute: may have stalled
  proxy proxy-a: out of date since 2026-01-02T03:04:05Z: NotAcknowledged
`
	if got := b.String(); !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s, want at its end\n%s", got, want)
	}
}

func TestALaggingAgentIsNamedWithItsNode(t *testing.T) {
	f := Findings{lagging: []fleet.Proxy{{Peer: fleet.Peer{ID: "agent-x", Node: "n2"}, ScopeName: "Mesh", Laggard: fleet.LagNoAck}}}
	if got := f.ProblemLines(); !strings.HasPrefix(got[0], "agent agent-x on node n2: out of date") {
		t.Errorf("status reports %q", got)
	}
}
