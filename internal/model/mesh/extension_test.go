package mesh_test

import (
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestAVariableMatchesOnlyWhatStaysWithinItsPattern(t *testing.T) {
	for segment, want := range map[string][2]bool{ // as the last segment, and before another
		"c%23": {true, false}, "why%3F": {true, false}, "a%253f": {true, false},
		"50%25-off": {true, true}, "100%25": {true, true}, "%25": {true, true}, "5%25%20more": {true, true}, "9%25free": {true, true},
		"%23a": {}, "%3F": {}, "%2520": {}, "a%252F": {}, "a%25255c": {}, "a%25u002f": {}, "%253Bx": {}, "a%23%2Fb": {},
	} {
		got := [2]bool{mesh.PathPattern("/t/{id}").Matches("/t/"+segment, false), mesh.PathPattern("/t/{id}/a").Matches("/t/"+segment+"/a", false)}
		if got != want {
			t.Errorf("%s: got %v, want %v", segment, got, want)
		}
	}
}

func TestHeaderConditions(t *testing.T) {
	for _, c := range []struct {
		name, pattern, value string
		certain, possible    bool
	}{
		{"a", "x", "x", true, true},
		{"a", "x", "X", false, true},
		{"a", "x", "y, x", false, true},
		{"a", "x.", "xy", false, false},
		{"a", "x*", "x1,x2", true, true},
		{"a", "x*", "x1,y", false, true},
		{"a", "*x", "\xffx", false, true},
		{"a", "*", "", false, false},
		{"host", "a.example", "A.example:80", true, true},
		{"host", "a.example", "a.example.", false, true},
		{"host", "a.example:80", "a.example:81", false, true},
		{"host", "*.example", "b:1.example", false, true},
		{"host", "*.example", "example", false, false},
	} {
		headers, patterns := http.Header{}, []mesh.HeaderPattern{mesh.HeaderPattern(c.pattern)}
		headers.Set(c.name, c.value)
		is, isNot := mesh.HeaderMatch{Name: c.name, Values: patterns}, mesh.HeaderMatch{Name: c.name, NotValues: patterns}
		got := [4]bool{is.Matches(headers, false), is.Matches(headers, true), isNot.Matches(headers, false), isNot.Matches(headers, true)}
		if got != [4]bool{c.certain, c.possible, !c.possible, !c.certain} {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestExcludedCallersInStreamsRecordsAndFiles(t *testing.T) {
	identities := []string{"spiffe://td/ns/a/sa/x", "spiffe://td/ns/a/sa/y", "spiffe://td/ns/b/sa/x", "spiffe://td/ns/c/sa/x"}
	g := rand.New(rand.NewPCG(1, 0))
	principal := func(kinds int) string { return mesh.Principals(identities[g.IntN(3)])[g.IntN(kinds)] }
	rule := func() mesh.Rule {
		return mesh.Rule{Name: "p", Principals: []string{principal(3)}, NotPrincipals: []string{principal(2), principal(1)}, Ports: [][]uint32{nil, {1}, {2}}[g.IntN(3)]}
	}
	for range 500 {
		rules := &mesh.Rules{Grants: rule().Grants(), Allow: []mesh.Rule{rule(), rule()}, Deny: []mesh.Rule{rule(), rule()}}
		access, record := new(mesh.Access).Next(rules, nil), &meshv1.Workload{}
		mesh.Policies{Rules: rules}.Encode(record)
		var restored mesh.Access
		var oldFile struct{ Rules *mesh.Rules }
		file := must.Get(json.Marshal(access))(t)
		must.NoError(t, json.Unmarshal(file, &restored))
		must.NoError(t, json.Unmarshal(file, &oldFile))
		oldRecord := must.Get(mesh.DecodePolicies(&meshv1.Workload{Rules: record.GetRules()}))(t)
		if !cmp.Equal([]*mesh.Rules{restored.Rules, must.Get(mesh.DecodePolicies(record))(t).Rules, oldFile.Rules, oldRecord.Rules}, []*mesh.Rules{rules, rules, rules.Basic(), rules.Basic()}) {
			t.Fatalf("%+v becomes the file %s and the record %v", rules, file, record)
		}
		for _, call := range (mesh.Rule{Principals: identities, Ports: []uint32{1, 2, 3}}).Grants() {
			allowed, _ := rules.Decide(mesh.Call{Identity: call.Principal, Port: call.Port})
			byOld, _ := rules.Basic().Decide(mesh.Call{Identity: call.Principal, Port: call.Port})
			admitted := slices.ContainsFunc(access.Grants, func(s mesh.Stream) bool {
				return s.Covers(call) && !slices.ContainsFunc(s.Except, func(e mesh.Grant) bool { return e.Covers(call) })
			})
			if admitted != allowed || byOld && !allowed {
				t.Fatalf("%+v, %v: allowed %t, by a stream %t, by 0.3.0 %t", rules, call, allowed, admitted, byOld)
			}
		}
	}
}

func requestRule(m mesh.RequestMatch) []mesh.Rule {
	return []mesh.Rule{{Name: "p", Principals: []string{"spiffe://td/"}, Ports: []uint32{80}, Requests: []mesh.RequestMatch{m}}}
}

func headerRule(name string, values ...mesh.HeaderPattern) []mesh.Rule {
	return requestRule(mesh.RequestMatch{Headers: []mesh.HeaderMatch{{Name: name, Values: values}}})
}

func TestARecordWithAnInvalidConditionIsRejected(t *testing.T) {
	for _, rules := range [][]mesh.Rule{
		headerRule(":path", "a"), headerRule("a"), headerRule("a", ""), headerRule("a", "*a*"), requestRule(mesh.RequestMatch{NotPaths: []mesh.PathPattern{"a"}}),
		{{Name: "p", Principals: []string{"spiffe://td/"}, NotPrincipals: []string{"'"}}},
	} {
		record := &meshv1.Workload{}
		mesh.Policies{Rules: &mesh.Rules{Allow: rules}}.Encode(record)
		_, err := mesh.DecodePolicies(record)
		if err == nil || !strings.HasPrefix(err.Error(), "extended_rules.allow[0]") {
			t.Errorf("%+v: got %v", rules, err)
		}
	}
}

func TestAnOpenRequestContinuesOnlyIfItIsCertainlyAllowed(t *testing.T) {
	all, x, y := requestRule(mesh.RequestMatch{}), headerRule("a", "x"), headerRule("a", "y")
	token := requestRule(mesh.RequestMatch{})
	token[0].Check = &mesh.Check{Kind: mesh.TokenCheck}
	for name, c := range map[string]struct {
		before, after mesh.Rules
		want          bool
	}{
		"new token":        {mesh.Rules{Allow: all}, mesh.Rules{Allow: token}, false},
		"same token":       {mesh.Rules{Allow: token}, mesh.Rules{Allow: token}, true},
		"removed":          {mesh.Rules{Allow: all}, mesh.Rules{}, false},
		"further rule":     {mesh.Rules{Allow: x, Deny: y}, mesh.Rules{Allow: slices.Concat(y, x), Deny: y}, true},
		"lifted condition": {mesh.Rules{Allow: x}, mesh.Rules{Allow: all}, true},
		"new condition":    {mesh.Rules{Allow: all}, mesh.Rules{Allow: x}, false},
		"other condition":  {mesh.Rules{Allow: x}, mesh.Rules{Allow: y}, false},
		"new Deny rule":    {mesh.Rules{Allow: all}, mesh.Rules{Allow: all, Deny: x}, false},
	} {
		if c.after.StillAllows(mesh.Call{Identity: "spiffe://td/a", Port: 80, Method: "GET", Path: "/"}, &c.before) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
