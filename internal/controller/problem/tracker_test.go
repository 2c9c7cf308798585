package problem

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/source"
)

func (t *Tracker) journaled() (out []string) {
	for _, e := range t.c.Journal.Since(0) {
		out = append(out, string(e.Kind)+" "+e.Message)
	}
	return out
}

func newTracker() *Tracker {
	return New(Config{Journal: &journal.Journal{}, Log: slog.New(slog.DiscardHandler)})
}

func TestManifestProblemsAreReportedOnce(t *testing.T) {
	p := newTracker()
	bad := source.Problem{Severity: source.Refused, File: "a.yaml", Message: "cannot be read"}
	var other []source.Problem
	for _, file := range []string{"1", "2", "3", "4", "5", "6", "7"} {
		other = append(other, source.Problem{Severity: source.Ignored, File: file, Message: "is not read"})
	}
	for range 2 {
		p.SetManifests(append([]source.Problem{bad}, other...))
	}
	want := []string{
		"problem a.yaml: cannot be read",
		"unread ignored: 1: is not read; 2: is not read; 3: is not read; 4: is not read; 5: is not read; and 2 more",
	}
	if got := p.journaled(); !slices.Equal(got, want) {
		t.Errorf("journal %q, want %q", got, want)
	}
	if got := len(p.List()); got != 8 {
		t.Errorf("%d problems are shown, want 8", got)
	}
}

func TestCAProblemLastsUntilFixed(t *testing.T) {
	p := newTracker()
	p.SetManifests([]source.Problem{{Severity: source.Refused, File: "a.yaml", Message: "cannot be read"}})
	p.SetCA("/state/ca", CAFault{Err: errors.New("/state/ca: CA does not parse"), HasLastGood: true})
	if list := p.List(); len(list) != 2 || list[0].File != "/state/ca" || !strings.Contains(list[0].Message, "last known good CA stays in use") {
		t.Errorf("problems %v", list)
	}
	p.SetCA("/state/ca", CAFault{})
	if list := p.List(); len(list) != 1 {
		t.Errorf("problems after the fix: %v", list)
	}
	got := p.journaled()
	if len(got) != 3 || !strings.HasPrefix(got[1], "problem /state/ca: CA does not parse") || got[2] != "ca-ready CA is good again" {
		t.Errorf("journal %q", got)
	}
}

func TestResolvedFilesAreReported(t *testing.T) {
	p := newTracker()
	p.c.Directory = t.TempDir()
	for _, file := range []string{"still.yaml", "repaired.yaml", "warned.yaml"} {
		if err := os.WriteFile(filepath.Join(p.c.Directory, file), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	of := func(severity source.Severity, files ...string) (out []source.Problem) {
		for _, file := range files {
			out = append(out, source.Problem{Severity: severity, File: file, Message: "x"}, source.Problem{Severity: severity, File: file, Message: "y"})
		}
		return out
	}
	p.SetManifests(append(of(source.Refused, "", "gone.yaml", "repaired.yaml", "still.yaml"), of(source.Warning, "warned.yaml")...))
	before := len(p.journaled())
	p.SetManifests(of(source.Refused, "still.yaml")[:1])
	want := []string{
		"mended the directory is now accepted",
		"mended gone.yaml was deleted, which resolves its problems",
		"mended repaired.yaml is now accepted",
		"mended warned.yaml: all problems resolved",
	}
	if got := p.journaled()[before:]; !slices.Equal(got, want) {
		t.Errorf("journal %q, want %q", got, want)
	}
}

func TestResolutionNamesWidestLocation(t *testing.T) {
	const file = "shop.yaml"
	about := func(s source.Severity, object, path string) source.Problem {
		return source.Problem{Severity: s, File: file, Document: 1, Object: object, Path: path, Message: "x"}
	}
	again := func(p source.Problem) source.Problem { p.Since = p.Since.Add(1); return p }
	warning, other := about(source.Warning, "HTTPRoute/default/a", "spec.x"), about(source.Warning, "HTTPRoute/default/b", "spec.x")
	rejected, second := about(source.Refused, "HTTPRoute/default/a", "spec.y"), about(source.Refused, "HTTPRoute/default/a", "spec.z")
	unreadable := source.Problem{Severity: source.Refused, File: file, Message: "cannot be read"}
	type list = []source.Problem
	for name, c := range map[string]struct {
		before, now list
		want        []string
	}{
		"a file's only warning":                 {list{warning}, nil, []string{"mended shop.yaml: all problems resolved"}},
		"one object's warning of several":       {list{warning, other}, list{other}, []string{"mended shop.yaml HTTPRoute/default/a: all problems resolved"}},
		"one of two rejected fields":            {list{rejected, second}, list{second}, []string{"mended shop.yaml HTTPRoute/default/a: spec.y is fixed"}},
		"rejection fixed but a warning remains": {list{rejected, warning}, list{warning}, []string{"mended shop.yaml is now accepted"}},
		"edit leaves the problem in place":      {list{rejected}, list{again(rejected)}, []string{"problem " + rejected.String()}},
		"new problem hides the old one":         {list{warning}, list{rejected}, []string{"problem " + rejected.String()}},
		"file becomes unreadable":               {list{warning, rejected}, list{unreadable}, []string{"problem shop.yaml: cannot be read"}},
		"an object that is in no file": {
			list{{Severity: source.Refused, Object: "Secret/default/s", Message: "x"}},
			nil,
			[]string{"mended Secret/default/s: all problems resolved"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newTracker()
			p.c.Directory = t.TempDir()
			if err := os.WriteFile(filepath.Join(p.c.Directory, file), nil, 0o600); err != nil {
				t.Fatal(err)
			}
			p.SetManifests(c.before)
			before := len(p.journaled())
			p.SetManifests(c.now)
			if got := p.journaled()[before:]; !slices.Equal(got, c.want) {
				t.Errorf("journal %q, want %q", got, c.want)
			}
		})
	}
}

func TestLeaseProblemLastsUntilRecovery(t *testing.T) {
	p := newTracker()
	p.SetLeaderLease("Lease/aether-system/aether-controller", errors.New("etcdserver: request timed out"))
	if got := p.List(); len(got) != 1 || got[0].Object != "Lease/aether-system/aether-controller" || !strings.Contains(got[0].Message, "etcdserver: request timed out") {
		t.Errorf("got %+v", got)
	}
	p.SetLeaderLease("Lease/aether-system/aether-controller", nil)
	if got := p.List(); len(got) != 0 {
		t.Errorf("problems after recovery: %+v", got)
	}
}

func TestTrustConflictIsReportedOnce(t *testing.T) {
	p := newTracker()
	for _, step := range []struct{ taken, fresh []string }{
		{[]string{"a", "b"}, []string{"a", "b"}},
		{[]string{"a", "b"}, nil},
		{[]string{"b", "c"}, []string{"c"}},
		{nil, nil},
	} {
		problems := map[string]error{}
		for _, ns := range step.taken {
			problems[ns] = errors.New("exceeded quota")
		}
		if fresh := p.SetTrustProblems(problems); !slices.Equal(fresh, step.fresh) {
			t.Errorf("SetTrustProblems(%v) = %v, want %v", step.taken, fresh, step.fresh)
		}
		if list := p.List(); len(list) != len(step.taken) {
			t.Errorf("conflicts in %v: problems %v", step.taken, list)
		}
	}
	if got := strings.Join(p.journaled(), "\n"); strings.Count(got, "problem ") != 3 || strings.Count(got, "mended ") != 3 {
		t.Errorf("journal:\n%s", got)
	}
}

func TestCollectorProblemIsUpdatedInPlace(t *testing.T) {
	p := newTracker()
	const at = "otel.obs:4317"
	p.SetCollector(at, "")
	p.SetCollector(at, "CollectorUnreachable: of 1 of 2")
	since := p.List()[0].Since
	p.SetCollector(at, "CollectorUnreachable: of 2 of 2")
	list := p.List()
	if len(list) != 1 || list[0].Object != "Collector/"+at || list[0].Message != "CollectorUnreachable: of 2 of 2" || !list[0].Since.Equal(since) {
		t.Errorf("%+v", list)
	}
	p.SetCollector(at, "")
	if list := p.List(); len(list) != 0 {
		t.Errorf("problems after recovery: %+v", list)
	}
	want := []string{"problem Collector/otel.obs:4317: CollectorUnreachable: of 1 of 2", "mended Collector/otel.obs:4317: telemetry is being delivered again"}
	if got := p.journaled(); !slices.Equal(got, want) {
		t.Errorf("journal %q, want %q", got, want)
	}
}

func TestNewerProxiesProblemNamesTheFix(t *testing.T) {
	p := newTracker()
	p.c.ReleaseNamespace = "edge"
	p.SetNewerProxies([]string{"a"})
	p.SetNewerProxies([]string{"a", "b", "c", "d", "e", "f", "g"})
	list := p.List()
	if len(list) != 1 {
		t.Fatalf("problems %v, want one", list)
	}
	for _, words := range []string{"a, b, c, d, e and 2 more", "aetherctl discovery reset-epoch --release-namespace edge"} {
		if !strings.Contains(list[0].String(), words) {
			t.Errorf("%s: want %q in it", list[0], words)
		}
	}
	p.SetNewerProxies(nil)
	if list := p.List(); len(list) > 0 {
		t.Errorf("problems after the controller caught up: %v", list)
	}
	if got := p.journaled(); len(got) != 2 || !strings.HasPrefix(got[0], "problem ") || !strings.HasPrefix(got[1], "mended ") {
		t.Errorf("journal %q", got)
	}
}

func TestOverlapProblemLastsUntilOtherReleaseIsGone(t *testing.T) {
	p := newTracker()
	p.SetOverlap("Deployment/aether-controller", errors.New("another release has namespace shop"))
	if list := p.List(); len(list) != 1 || !strings.Contains(list[0].String(), "namespace shop. This release writes nothing") {
		t.Errorf("problems %v", list)
	}
	p.SetOwnershipLeases(errors.New("no route"))
	if list := p.List(); len(list) != 2 || !strings.Contains(list[1].Message, "keeps its current state: no route") {
		t.Errorf("problems %v", list)
	}
	p.SetOverlap("Deployment/aether-controller", nil)
	p.SetOwnershipLeases(nil)
	if list := p.List(); len(list) != 0 {
		t.Errorf("problems %v once it is gone", list)
	}
	if got := p.journaled(); len(got) != 2 || !strings.HasPrefix(got[1], "mended no other release") {
		t.Errorf("journal %q", got)
	}
}
