package cli

import (
	"bytes"
	"encoding/json"
	"flag"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/enddrain"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/compare"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/outcome"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/source"
)

var update = flag.Bool("update", false, "update the golden files in testdata")

// outputs returns a fully populated sample of each command's JSON output and of the event details in
// standalone mode.
func outputs() map[string]any {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	name := resource.Name{TypeURL: "type.googleapis.com/envoy.config.cluster.v3.Cluster", Name: "default/shop/80"}
	origin := load.Source{Kind: load.FromCluster, Paths: []string{"a.yaml"}, Context: "production", ReleaseNamespace: "aether-system"}
	request := compare.Request{Method: "GET", RedactedURL: "https://a.example/", HeaderNames: []string{"origin"}, Sources: []string{"Ingress/shop/web"}}
	gaps := []compare.Gap{{Source: "GRPCRoute/shop/cart", Message: "m"}}
	return map[string]any{
		"policy-audit": policyaudit.Report{
			Result: policyaudit.Denials, Policies: []string{"EgressPolicy/shop/web"}, Pods: 1, Gaps: []string{"g"}, Notes: []string{"n"},
			Entries: []policyaudit.Entry{{
				Effect: "Denied", Reason: "r", Namespace: "shop", Kind: "EgressPolicy", Policies: []string{"web"}, Pods: []string{"web-1"},
				Call:  policyaudit.Call{Protocol: "http", Caller: "10.0.0.9", CallerPod: "a/b", Method: "GET", Path: "/", Host: "a.example", SentName: "b.example", Port: 80},
				Count: 2, First: at, Last: at, Open: true, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")},
				Add: suggest.Addition{AllowClusterPods: true}, Notes: []string{"n"},
			}},
		},
		"analyze": []analyze.Finding{{
			Code: code.MeshUnknown, Severity: code.Error, Object: "MeshConfig/aether-system/default", Path: "spec.proxy.accessLogEnabled", File: "mesh.yaml", Line: 7, Message: "is not known",
		}, {
			Code: code.ControllerVerdict, Severity: code.Info, Message: "m", Controller: analyze.Unknown,
		}, {
			Code: code.IngressVerdict, Severity: code.Info, Object: "Ingress/shop/web", Message: "identical", Verdict: analyze.Identical,
		}, {
			Code: code.IngressSummary, Severity: code.Info, Message: "m", Ingresses: &analyze.VerdictCounts{Identical: 1},
			GeneralDifferences: []nginx.Difference{{Topic: "t", IngressNginx: "n", Aether: "a"}},
		}},
		"check": check.Report{Namespace: "aether-system", Checks: []check.Check{
			{
				Name: "proxies", Result: check.Failed, Message: "m", Fix: "f", Omitted: 1, NotChecked: []string{"n"},
				Findings: []check.Finding{{Result: check.Failed, Objects: []string{"Pod aether-system/proxy"}, Message: "m", Fix: "f"}},
			},
			{Name: "webhook", Result: check.Skipped, Reason: check.DependencyFailed, DependsOn: "rbac", Message: "m"},
		}},
		"envoy-fetch":     fetchOutput{Version: "1.40.0", Path: "/cache/envoy"},
		"mesh-dns":        dnsOutput{State: "Missing", Rule: "r", Location: "l", Advice: "a"},
		"mesh-end-drain":  []enddrain.Pod{{Node: "node", Name: "old", Remaining: "1m0s", Successor: "new"}},
		"compare-dry-run": compare.Plan{Requests: []compare.Request{request}, Gaps: gaps},
		"compare": compare.Report{Summary: compare.Summary{Different: 1, Unknown: 1}, Interrupted: true, Gaps: gaps, Results: []compare.Result{{
			Request: request, Verdict: compare.Different, Message: "m", Varying: []string{"header x-span"}, Denied: true,
			Differences: []compare.Difference{{Kind: compare.Header, Name: "x-frame-options", Old: "DENY", New: "(absent)"}},
		}}},
		"explain":    explained([]code.Code{{ID: code.MeshUnknown, Severity: code.Error, Title: "t", Meaning: "m", Fix: "n", Scope: code.Cluster}}),
		"config-get": []instance.MeshValue{{Namespace: "shop", Named: meshconfig.Named{Path: "proxy.traceSampleRate", Value: 0.5, From: "shop/default"}}},
		"config-diff": instance.MeshDifference{
			Changes: []instance.MeshChange{{
				Namespace: "shop", Live: meshconfig.Named{Path: "proxy.emitStatsPod", Value: false, From: meshconfig.FromDefault},
				File: meshconfig.Named{Path: "proxy.emitStatsPod", Value: true, From: "shop/default"},
			}},
			Proxies: []string{"proxy"},
		},
		"get-processes": []instance.Process{{Name: "envoy", PID: 7, Running: true, Log: "/state/logs/envoy.log"}},
		"get-proxies": []fleet.Proxy{{
			Peer: fleet.Peer{
				ID: "proxy", PodUID: "uid", Node: "node", Identity: "spiffe://cluster.local/ns/aether-system/sa/coxswain-shared-proxy",
				Addr: "127.0.0.1:1", Serial: "0a", NotAfter: at, EnvoyVersion: "1.40.0", BuildVersion: "v1",
			},
			Scope: scope.SharedPool(), ScopeName: "shared", Connected: true, Since: at, Version: "0b", Current: true,
			Laggard: fleet.LagPending, LaggardFrom: at, Pending: []resource.Name{name},
			Refused: []resource.Rejection{{Name: name, Hash: resource.Hash{1, 2}, Detail: "no"}}, BoundPorts: []uint32{8080},
			Status: fleet.Status{
				EnvoyVersion: "1.40.0", SVIDSerial: "0a", IssuerKeyID: "0c", SVIDNotAfter: at, MountedRoots: []string{"0d"}, PushedRoots: []string{"0d"},
				Checks: []fleet.Check{{Name: "envoy", State: "Ready", Reason: "Connected", Since: at}},
			},
		}},
		"get-workloads": []workload.Pod{{
			Namespace: "shop", Name: "web-1", Node: "node", ServiceAccount: "web", Meshed: true, Identity: "spiffe://cluster.local/ns/shop/sa/web",
			MTLS: "strict", Reason: "NoReadyAgent", Message: "m",
			Policies: []string{"a"}, AuditedPolicies: []string{"a"}, EgressPolicies: []string{"e"}, AuditedEgressPolicies: []string{"e"}, DefaultAccess: "deny",
			Ports: []workload.Port{{Service: "web", Port: 80, CarriedAs: "TCP", Reason: "OnDemand", Message: "m"}},
		}},
		"get-resources": []inspect.Resource{{Scope: "shared", Type: "Cluster", Name: "default/shop/80", Hash: "0e", Bytes: 3, Origin: []string{"Service/default/shop"}}},
		"get-identity": inspect.Identity{
			TrustDomain: "cluster.local", CA: inspect.CA{KeyID: "0c", Subject: "CN=Aether", NotAfter: at}, Roots: []string{"0d"},
			Issued: []inspect.Issuance{{At: at, Identity: "spiffe://x", Pod: "proxy", Node: "node", Serial: "0a", NotAfter: at, Result: "issued", Reason: "none"}},
		},
		"identity-list": deny.Document{
			Entries: []deny.Entry{{
				Name: "cart", Target: deny.Target{Kind: deny.SPIFFEID, Value: "spiffe://x"}, Reason: "r", Warnings: []string{"w"}, Matches: &deny.Matches{Count: 1, Pods: []string{"cart-1"}},
			}},
			Invalid: []deny.Invalid{{Name: "typo", Message: "m"}},
		},
		"standalone-change": propagation.Entry{
			At: at, Cause: []string{"a.yaml"}, Objects: []string{"HTTPRoute/default/shop"}, Quarantined: []string{"HTTPRoute/default/shop"}, Refused: []string{"Cluster default/shop/80"},
			Start: true, Changed: 1, Removed: 2, Statuses: 3, Compile: time.Millisecond, LiveAfter: time.Second, State: propagation.Quarantined, Proxies: 1,
		},
		"standalone-problem": source.Problem{Severity: source.Refused, File: "a.yaml", Document: 2, Object: "Secret/default/s", Path: "data", Message: "is required", Since: at},
		"tap": tap.Request{Cause: &failure.Explanation{Cause: failure.Timeout, Message: "m", Fix: "f", Guess: true, Unread: []string{"u"}}, Request: inspect.Request{
			Time: at, Flow: inspect.Flow{Gateway: "edge/web", RouteKind: "GRPCRoute", Route: "shop/cart", Service: "shop/cart", Port: 80},
			Method: "POST", Authority: "shop.example", Path: "/shop.Cart/Add", Status: 200, GRPCStatus: "UNAVAILABLE", DurationMs: 1.5,
			Security: inspect.MutualTLS, Endpoint: "10.0.0.1:8080", Reason: "timed out", Failed: true,
			Pod: "shop/cart-0", TargetPort: 8080, Meshed: true,
		}},
		"top": top.Report{
			Endpoints: []top.EndpointRow{{
				Service: "shop/cart", Port: 80, Endpoint: outcome.Endpoint{Pod: "shop/cart-0", Address: "10.0.0.1", Port: 8080, Meshed: true},
				Causes: []top.Cause{{Explanation: failure.Explanation{Cause: failure.Timeout, Message: "m"}, Count: 10, Service: "shop/cart", Endpoints: 1}},
			}},
			Unmatched: []top.UnmatchedRow{{Gateway: "edge/web", Authority: "a.example", Path: "/x", Requests: 10, RequestsPerSecond: 1}},
			Denials:   []top.DenialRow{{Flow: inspect.Flow{Client: "web/front", Peer: "shop/cart", Port: 8080}, Audited: true, Count: 5, PerSecond: 0.5}},
			Total:     &top.RequestRow{Requests: 40, Failures: 10, RequestsPerSecond: 4, SuccessRate: 0.75, Security: []inspect.Security{}},

			Time: at, WindowSeconds: 10, Sources: 2, Incomplete: []instance.Gap{{Source: "aether-system/agent", Message: "m"}},
			Routes: []top.RequestRow{{
				Flow:     inspect.Flow{Gateway: "edge/web", RouteKind: "HTTPRoute", Route: "shop/cart"},
				Requests: 40, Failures: 10, RequestsPerSecond: 4, SuccessRate: 0.75, P50: new(0.45), P99: new(12.0), Security: []inspect.Security{inspect.MutualTLS},
			}},
			Services: []top.RequestRow{{Flow: inspect.Flow{Client: "web/front", Service: "shop/cart", Port: 80}, Security: []inspect.Security{}}},
			TCP: []top.ConnectionRow{{
				Flow: inspect.Flow{Client: "shop/cart", Peer: "data/db", TCP: true}, Open: 3, OpenedPerSecond: 0.5, Security: []inspect.Security{inspect.MutualTLS},
			}},
		},
		"trace": traceOutput{origin, trace.Result{
			Request:  trace.Summary{URL: "https://a.example/./x", Protocol: "HTTPS", Port: 443, ServerName: "a.example", Method: "GET", Host: "a.example", Path: "/x"},
			Gateway:  "Gateway/edge/web",
			Listener: &trace.Listener{Object: "Gateway/edge/web", Name: "https", Protocol: "HTTPS", Hostname: "*.example"},
			Rule:     &trace.Rule{Route: "HTTPRoute/shop/cart", Path: "spec.rules[0].matches[0]", Name: "all", Hostname: "a.example", Match: "PathPrefix /", File: "a.yaml", Line: 7},
			Filters:  []trace.Filter{{Type: "RequestHeaderModifier", Backend: "shop/cart:80", Detail: "set x-a"}},
			Policies: []trace.Policy{{Object: "BackendTLSPolicy/shop/cart", Target: "Service/shop/cart", Section: "s", Detail: "d", Restricts: true}},
			Outcomes: []trace.Outcome{
				{Percent: 50, Backend: "shop/cart:80", Endpoints: 2, Host: "a.example", Path: "/x"},
				{Percent: 25, Status: 302, GRPCStatus: "UNKNOWN", Location: "https://b.example/"},
				{Percent: 25, Closed: true, Message: "m"},
			},
			Candidates: []trace.Candidate{{Object: "HTTPRoute/shop/old", Listener: "l", Path: "spec.rules[1].matches[0]", Reason: trace.NoMatch, Field: "path", Message: "m"}},
			Notes:      []string{"n"},
			Caller:     &trace.Caller{Object: "Pod/web/front", Identity: "spiffe://cluster.local/ns/web/sa/front"}, Service: "Service/shop/cart", Verdict: trace.Audited,
			Access: []trace.Decision{{
				Backend: "shop/cart:80", Egress: true, Pods: []string{"Pod/shop/cart-0"}, Port: 8080, Method: "GET", Path: "/x",
				Ruling:     trace.Ruling{Verdict: trace.Audited, Reason: trace.ByRule, Policy: "AccessPolicy/shop/a", Rule: "spec.rules[0]", File: "a.yaml", Line: 7, Message: "m"},
				Audit:      &trace.Ruling{Verdict: trace.Denied, Reason: trace.NoRule, Message: "m"},
				Candidates: []trace.Candidate{{Object: "AccessPolicy/shop/b", Path: "spec.rules[1]", Reason: trace.NoMatch, Field: "caller", Message: "m", File: "a.yaml", Line: 9}},
			}},
		}},
		"standalone-state": health.State{State: health.Degraded, Reason: health.Disconnected, Since: at, Version: "0b", Checks: []fleet.Check{}},
		"status":           []inspect.StatusDocument{{Kind: "Gateway", Namespace: "default", Name: "web", Generation: 2, Status: json.RawMessage(`{"conditions":[]}`)}},
	}
}

func TestJSONOutputIsStable(t *testing.T) {
	key := regexp.MustCompile(`"([^"]*)":`)
	camel := regexp.MustCompile(`^[a-z][a-zA-Z0-9]*$`)
	for name, v := range outputs() {
		var got bytes.Buffer
		if err := printJSON(&got, v); err != nil {
			t.Fatal(err)
		}
		for _, k := range key.FindAllStringSubmatch(got.String(), -1) {
			if !camel.MatchString(k[1]) {
				t.Errorf("%s: key %q is not lowerCamel", name, k[1])
			}
		}
		golden := filepath.Join("testdata", name+".json")
		if *update {
			if err := os.WriteFile(golden, got.Bytes(), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(string(want), got.String()); d != "" {
			t.Errorf("%s: %s", name, d)
		}
	}
}

func TestProxyJSONRoundTrip(t *testing.T) {
	want := outputs()["get-proxies"].([]fleet.Proxy)
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got []fleet.Proxy
	if err := json.Unmarshal(text, &got); err != nil {
		t.Fatal(err)
	}
	got[0].Scope = want[0].Scope // only ScopeName is serialized
	if d := cmp.Diff(want, got, cmp.Comparer(func(a, b scope.Scope) bool { return a == b })); d != "" {
		t.Error(d)
	}
}
