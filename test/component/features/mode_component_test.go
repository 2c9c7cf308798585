//go:build component

package features_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/component/features/example"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// file holds all manifests of the current example, so that replacing it switches examples atomically.
const file = "example.yaml"

// initialManifest is the initial manifest. It binds a listener port so that the next instance picks a different
// offset.
const initialManifest = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec: {gatewayClassName: coxswain, listeners: [{name: http, protocol: HTTP, port: 8080}]}
`

// mode is an instance that runs with one routeScopes setting.
type mode struct {
	scopes string
	offset int
	in     *instance.Instance
	client *inspect.Client
	serial int
}

func startMode(t *testing.T, scopes string) *mode {
	t.Helper()
	work := t.TempDir()
	dir := filepath.Join(work, "manifests")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	m := &mode{scopes: scopes}
	if err := os.WriteFile(filepath.Join(dir, file), []byte(initialManifest), 0o600); err != nil {
		t.Fatal(err)
	}
	var err error
	if m.offset, err = freeport.Offset(80, 443, 6379, 8053, 8080, 8081, 8443, 8444); err != nil {
		t.Fatal(err)
	}
	m.in, err = instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(work, "state"), Offset: m.offset,
		Args: []string{"--drain", "1s"},
	})
	if err != nil {
		t.Fatal(err)
	}
	m.client = inspect.NewClient(m.in.State.ControllerSocket())
	t.Cleanup(func() {
		m.client.Close()
		if err := m.in.Stop(); err != nil && !t.Failed() {
			t.Error(err)
		}
	})
	return m
}

func (m *mode) next() int { m.serial++; return m.serial }

// apply replaces all manifests and waits until every proxy has acknowledged the change.
func (m *mode) apply(t *testing.T, text string) {
	t.Helper()
	c, err := m.in.Apply(t.Context(), file, text)
	if err != nil {
		t.Fatalf("%v; manifests:\n%s\n%s", err, text, m.in.Dump())
	}
	if c.State != propagation.Live && c.State != propagation.NoEffect {
		t.Errorf("the controller reports: %s", c)
	}
	m.noProblems(t)
}

func (m *mode) noProblems(t *testing.T) {
	t.Helper()
	var problems []json.RawMessage
	if err := m.client.Get(t.Context(), inspect.ProblemsPath, &problems); err != nil {
		t.Fatal(err)
	}
	for _, p := range problems {
		t.Errorf("the controller reports a problem: %s", p)
	}
}

// expectStatuses waits until statuses are as expected.
func (m *mode) expectStatuses(t *testing.T, x *fixture, without []string) {
	t.Helper()
	wait.For(t, m.scopes+": statuses are as expected", func() error {
		var all inspect.Statuses
		if err := m.client.Get(t.Context(), inspect.StatusPath, &all); err != nil {
			return err
		}
		diffs := statusDifferences(x, without, all.Documents)
		return wait.Expect(all.Settled && len(diffs) == 0, "settled: %t\n  %s", all.Settled, strings.Join(diffs, "\n  "))
	})
}

// waitTimeout limits the wait for statuses, mirrored requests and access log entries.
const waitTimeout = 30 * time.Second

// document holds the status fields that examples can check.
type document struct {
	Conditions []metav1.Condition
	Parents    []struct {
		ParentRef struct {
			Kind, Namespace, Name, SectionName string
			Port                               int
		}
		Conditions []metav1.Condition
	}
	Ancestors []struct {
		AncestorRef struct{ Kind, Namespace, Name, SectionName string }
		Conditions  []metav1.Condition
	}
	Listeners []struct {
		Name           string
		AttachedRoutes int32
		SupportedKinds []struct{ Kind string }
		Conditions     []metav1.Condition
	}
}

// statusDifferences compares the statuses with the example's expectations. Objects without an explicit
// expectation must be healthy.
func statusDifferences(x *fixture, without []string, docs []inspect.StatusDocument) []string {
	var diffs []string
	byKey := map[string]document{}
	generation := map[string]int64{}
	for _, d := range docs {
		key := strings.Join(slices.DeleteFunc([]string{d.Kind, d.Namespace, d.Name}, func(s string) bool { return s == "" }), "/")
		var doc document
		if err := json.Unmarshal(d.Status, &doc); err != nil {
			return []string{err.Error()}
		}
		byKey[key], generation[key] = doc, d.Generation
	}
	special := map[string]bool{}
	for _, s := range x.Statuses {
		if !slices.Equal(s.Without, without) {
			continue
		}
		special[s.Object] = true
		doc, ok := byKey[s.Object]
		if !ok {
			diffs = append(diffs, s.Object+" has no status")
			continue
		}
		diffs = append(diffs, compare(s, doc, generation[s.Object])...)
	}
	for _, o := range x.objects {
		key := o.Key()
		if special[key] || slices.Contains(without, key) {
			continue
		}
		diffs = append(diffs, healthDifferences(key, o.Kind(), byKey)...)
	}
	return diffs
}

// healthDifferences returns the differences between an object's status and a healthy status for its kind.
func healthDifferences(key, kind string, byKey map[string]document) []string {
	doc, ok := byKey[key]
	if strings.HasSuffix(kind, "Route") {
		kind = "Route"
	}
	want := map[string][]string{
		"GatewayClass": {"Accepted"}, "Gateway": {"Accepted", "Programmed"}, "Route": {"Accepted", "ResolvedRefs"},
		"BackendTLSPolicy": {"Accepted", "ResolvedRefs"}, "ListenerSet": {"Accepted", "Programmed"},
	}[kind]
	switch {
	case want == nil:
		return nil
	case !ok:
		return []string{key + " has no status"}
	}
	var diffs []string
	check := func(where string, have []metav1.Condition) {
		for _, name := range want {
			if text, ok := find(have, name); !ok || !strings.HasPrefix(text, "True ") {
				diffs = append(diffs, fmt.Sprintf("%s%s: %s is %s, want True", key, where, name, text))
			}
		}
	}
	switch kind {
	case "Route":
		if len(doc.Parents) == 0 {
			diffs = append(diffs, key+" has no parents")
		}
		for _, p := range doc.Parents {
			check(" at "+p.ParentRef.Name, p.Conditions)
		}
	case "BackendTLSPolicy":
		if len(doc.Ancestors) == 0 {
			diffs = append(diffs, key+" has no ancestors")
		}
		for _, a := range doc.Ancestors {
			check(" at "+a.AncestorRef.Name, a.Conditions)
		}
	default:
		check("", doc.Conditions)
	}
	return diffs
}

// find returns the status, reason and message of a condition.
func find(list []metav1.Condition, kind string) (string, bool) {
	for _, c := range list {
		if c.Type == kind {
			return string(c.Status) + " " + c.Reason + ": " + c.Message, true
		}
	}
	return example.Absent, false
}

// compare returns the differences between an object's status and one expectation.
func compare(s example.Status, doc document, generation int64) []string {
	var diffs []string
	add := func(format string, args ...any) {
		where := s.Object
		if part := s.Parent + s.Listener; part != "" {
			where += " (" + part + ")"
		}
		diffs = append(diffs, where+": "+fmt.Sprintf(format, args...))
	}
	conditions, found := doc.Conditions, true
	switch {
	case s.Parent != "":
		conditions, found = parent(s.Parent, doc)
	case s.Listener != "":
		found = false
		for _, l := range doc.Listeners {
			if l.Name != s.Listener {
				continue
			}
			conditions, found = l.Conditions, true
			if s.AttachedRoutes != nil && *s.AttachedRoutes != l.AttachedRoutes {
				add("attachedRoutes: want %d, got %d", *s.AttachedRoutes, l.AttachedRoutes)
			}
			kinds := []string{}
			for _, k := range l.SupportedKinds {
				kinds = append(kinds, k.Kind)
			}
			if s.SupportedKinds != nil && !slices.Equal(s.SupportedKinds, kinds) {
				add("supportedKinds: want %v, got %v", s.SupportedKinds, kinds)
			}
		}
	}
	if !found {
		add("not listed in the object's status")
		return diffs
	}
	for kind, want := range s.Conditions {
		got, present := find(conditions, kind)
		if want == example.Absent {
			if present {
				add("%s: want none, got %s", kind, got)
			}
			continue
		}
		if !strings.HasPrefix(got, want+":") {
			add("%s: want %s, got %s", kind, want, got)
		}
	}
	for _, c := range conditions {
		if c.ObservedGeneration != generation {
			add("%s has observedGeneration %d, want %d", c.Type, c.ObservedGeneration, generation)
		}
	}
	return diffs
}

// parent returns the conditions for a parent or ancestor, given as "name" or "name/section".
func parent(want string, doc document) ([]metav1.Condition, bool) {
	name, section, _ := strings.Cut(want, "/")
	for _, p := range doc.Parents {
		if p.ParentRef.Name == name && p.ParentRef.SectionName == section {
			return p.Conditions, true
		}
	}
	for _, a := range doc.Ancestors {
		if a.AncestorRef.Name == name && a.AncestorRef.SectionName == section {
			return a.Conditions, true
		}
	}
	return nil, false
}
