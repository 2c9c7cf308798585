//go:build component

package reference_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
	"aether.io/aether/test/framework/admit"
)

// observed holds the parts of a response that a trace predicts.
type observed struct {
	Outcome    string // as returned by client.send
	Rule       string
	Seen       string // the host and target that the backend received
	Location   string
	GRPCStatus string
}

// TestLongTraceAgreesWithEnvoy uses enough route sets to cover the rare outcomes too.
func TestTraceAgreesWithEnvoy(t *testing.T) {
	checkTraces(t, slots, []string{"HTTPRoute", "redirect", pool, "404", "500", reference.Closed})
}

// checkTraces compares traces with Envoy in the given number of route sets, which must produce the outcomes.
func checkTraces(t *testing.T, count int, outcomes []string) {
	r := newRig(t)
	covered, wrong := map[string]int{}, 0
	for done := 0; done < count && wrong < *most; done += slots {
		var trials []testCase
		var groups [][]object.Object
		for i := range min(slots, count-done) {
			for _, class := range []string{"single", "perhost"} {
				one := testCase{seed: *firstSeed + uint64(done+i), at: r.at(i, class)}
				if one.objects, one.requests = generateForTrace(one.seed, one.at); one.seed%5 == 0 {
					one.objects, one.requests = generateLayer4(one.seed, one.at)
				}
				one.objects = r.admit(one.objects)
				trials, groups = append(trials, one), append(groups, one.objects)
			}
		}
		r.client.close()
		r.run(groups...)
		for _, one := range trials {
			if wrong < *most && !r.compareTraces(one, covered) {
				wrong++
			}
		}
	}
	t.Logf("requests in %d sets in both modes: %v", count, covered)
	for _, want := range outcomes {
		if covered[want] == 0 && wrong == 0 {
			t.Errorf("the generator does not cover %s", want)
		}
	}
}

// compareTraces sends the requests of a route set, and reports the first one whose trace is wrong.
func (r *rig) compareTraces(one testCase, covered map[string]int) bool {
	in := r.translate(one.objects)
	for i := 0; i < len(one.requests); i++ {
		q := one.requests[i]
		got := r.observe(q)
		if cookies := r.client.header.Values("Set-Cookie"); len(cookies) > 0 && !slices.ContainsFunc(q.Headers, func(h reference.Header) bool { return h.Name == "Cookie" }) {
			one.requests = append(one.requests, withCookies(q, cookies))
		}
		result, err := traceRequest(in, one.at, q)
		if err != nil {
			r.t.Fatalf("seed %d: %s: %v", one.seed, describe(q), err)
		}
		if l := result.Listener; l != nil && !strings.HasPrefix(l.Protocol, "HTTP") && got.Seen != "" {
			covered[l.Protocol]++
			got.Seen = "" // the proxy does not interpret the request
		}
		want := predictions(result)
		if status := denial(in, result, q); status != 0 {
			want, got.Rule = []observed{deniedResponse(status, q)}, ""
		}
		if !slices.Contains(want, got) {
			text, _ := json.MarshalIndent(result, "", " ")
			r.t.Errorf("seed %d, %s: %s\nEnvoy: %+v\ntrace: %+v\n%s\n%s", one.seed, one.at.class, describe(q), got, want, text, dump(one.objects...))
			return false
		}
		for what, is := range map[string]bool{
			strings.Split(got.Outcome, "/")[0]: true,
			strings.Split(got.Rule, "/")[0]:    got.Rule != "",
			"session":                          strings.Contains(result.Outcomes[0].Message, "session"),
			"redirect":                         got.Location != "",
			"gRPC status":                      got.GRPCStatus != "",
			"rewrite":                          got.Seen != "" && slices.ContainsFunc(result.Filters, func(f trace.Filter) bool { return f.Type == "URLRewrite" }),
		} {
			if is {
				covered[what]++
			}
		}
	}
	return true
}

// withCookies returns the next request of a client that has received the Set-Cookie headers.
func withCookies(q reference.Request, set []string) reference.Request {
	var pairs []string
	for _, line := range set {
		pair, _, _ := strings.Cut(line, ";")
		pairs = append(pairs, pair)
	}
	q.Headers = append(slices.Clip(q.Headers), reference.Header{Name: "Cookie", Value: strings.Join(pairs, "; ")})
	return q
}

// translate loads a route set as "aetherctl trace --standalone --complete" does.
func (r *rig) translate(objects []object.Object) *analyze.Translation {
	var documents []analyze.Document
	for _, o := range slices.Concat(r.shared, objects) {
		documents = append(documents, analyze.Document{Key: admit.Key(o), Object: o})
	}
	in, err := analyze.Translate(analyze.Config{ControllerName: controller, ReleaseNamespace: release, Standalone: true, Complete: true}, documents)
	if err != nil {
		r.t.Fatal(err)
	}
	return in
}

func (r *rig) observe(q reference.Request) observed {
	outcome := r.client.send(q)
	h := r.client.header
	codes := map[string]string{"2": "UNKNOWN", "7": "PERMISSION_DENIED", "12": "UNIMPLEMENTED", "14": "UNAVAILABLE"}
	return observed{
		Outcome: outcome, Rule: h.Get(ruleHeader), Seen: h.Get("X-Seen"), Location: h.Get("Location"),
		GRPCStatus: cmp.Or(codes[h.Get("Grpc-Status")], h.Get("Grpc-Status")),
	}
}

// traceRequest traces a request through the Gateway that has bound its port, or else through the first one.
func traceRequest(in *analyze.Translation, at placement, q reference.Request) (*trace.Result, error) {
	input := trace.Input{
		URL: "http://127.0.0.1" + q.Target, Port: uint16(q.Port), Method: q.Method,
		Headers: []string{"Host: " + q.Host}, Client: netip.MustParseAddr("127.0.0.1"),
	}
	if q.TLS {
		input.URL = "https://" + cmp.Or(q.SNI, "127.0.0.1") + q.Target
	}
	for _, h := range q.Headers {
		input.Headers = append(input.Headers, h.Name+": "+h.Value)
	}
	request, err := trace.NewRequest(input)
	if err != nil {
		return nil, err
	}
	result, err := trace.Run(in, trace.Installation{}, at.namespaces()[1]+"/web", request)
	if err != nil || !result.Outcomes[0].Closed {
		return result, err
	}
	return trace.Run(in, trace.Installation{}, at.namespaces()[0]+"/web", request)
}

// predictions returns the response for each outcome of a trace.
func predictions(result *trace.Result) []observed {
	var rule string
	if slices.ContainsFunc(result.Filters, func(f trace.Filter) bool { return f.Type == "ResponseHeaderModifier" }) {
		path, _, _ := strings.Cut(result.Rule.Path, ".matches")
		rule = result.Rule.Route + " " + path
	}
	var list []observed
	for _, o := range result.Outcomes {
		want := observed{Outcome: fmt.Sprint(o.Status), Rule: rule, Location: o.Location, GRPCStatus: o.GRPCStatus}
		switch {
		case o.Closed:
			want.Outcome = reference.Closed
		case o.Backend != "":
			want.Outcome, want.Seen = o.Backend, o.Host+o.Path
		case o.GRPCStatus != "":
			want.Outcome = "200"
		}
		if strings.Contains(o.Message, "CORS") { // the rule's filters do not apply to preflight responses
			want.Rule = ""
		}
		list = append(list, want)
	}
	return list
}
