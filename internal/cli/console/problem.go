package console

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
)

// Problem is a fault and its fix.
type Problem struct {
	Warning bool   // traffic is served, but probably not as intended
	Title   string // names the kind of problem; problems with the same title are shown together
	Code    code.ID
	Object  string // Kind/namespace/name, or the name of a proxy
	File    string
	Line    int
	Path    string // the field
	Message string
	Fix     string

	// These fields come from a failure.Explanation.
	Cause  failure.Cause
	Advice string // replaces Fix for this object
	Guess  bool
	Unread string

	// Only failing traffic has these fields.
	Traffic         string // says which traffic fails, and how much of it
	Requests, Trace string // links
}

func explained(e failure.Explanation) Problem {
	return Problem{Title: e.Cause.Title(), Message: e.Message}.because(e)
}

func (p Problem) because(e failure.Explanation) Problem {
	p.Cause = e.Cause
	p.Advice = sentence(e.Fix)
	p.Guess = e.Guess
	p.Unread = strings.Join(e.Unread, "; ")
	return p
}

// withTraffic adds the problems of traffic to those of the configuration. If a mistake in the configuration explains
// the failures of its object, the two become one problem.
func withTraffic(problems, failing []Problem) []Problem {
	if len(failing) == 0 {
		return problems
	}
	list, byObject := slices.Clone(problems), map[string][]int{}
	for i, p := range list {
		byObject[p.Object] = append(byObject[p.Object], i)
	}
	for _, f := range failing {
		same := slice.Filter(byObject[f.Object], func(i int) bool {
			return list[i].Cause == f.Cause && list[i].Guess == f.Guess || f.Cause == failure.InvalidRoute && isError(list[i])
		})
		if len(same) != 1 || list[same[0]].Traffic != "" {
			list = append(list, f)
			continue
		}
		p := &list[same[0]]
		p.Traffic, p.Requests = f.Traffic, f.Requests
		p.Warning = p.Warning && f.Warning
	}
	return list
}

func (p Problem) severity() badge {
	if p.Warning {
		return badge{warning, "Warning"}
	}
	if p.Traffic != "" {
		return badge{bad, "Failing"}
	}
	return badge{bad, "Error"}
}

// Position returns the file and line, if there is a file.
func (p Problem) Position() string {
	if p.Line == 0 {
		return p.File
	}
	return fmt.Sprintf("%s:%d", p.File, p.Line)
}

// catalog holds the codes of "aetherctl explain".
type catalog []code.Code

func newCatalog() catalog { return code.All() }

func (p Problem) as(c code.Code) Problem {
	p.Code, p.Title, p.Fix = c.ID, c.Title, c.Fix
	return p
}

// problemsOf converts the findings that call for action.
func (all catalog) problemsOf(findings []analyze.Finding) (list []Problem) {
	for _, f := range findings {
		if i := slices.IndexFunc(all, func(c code.Code) bool { return c.ID == f.Code }); i >= 0 && f.Severity != code.Info {
			p := Problem{Warning: f.Severity == code.Warning, Object: f.Object, File: f.File, Line: f.Line, Path: f.Path, Message: f.Message}.as(all[i])
			if f.Cause != nil {
				p = p.because(*f.Cause)
			}
			list = append(list, p)
		}
	}
	return list
}

// problemOf converts an unhealthy condition.
func (all catalog) problemOf(k object.Key, f printer.Fault) Problem {
	p, kind := Problem{Object: k.String(), Message: strings.TrimPrefix(f.Subject()+": "+f.Message, ": ")}, k.Kind
	if isRoute(kind) && kind != object.Ingress { // all route kinds share the codes of HTTPRoute
		kind = object.HTTPRoute
	}
	if f.Status == metav1.ConditionUnknown || f.Reason == "Pending" || f.Reason == "Progressing" {
		p.Warning, p.Title, p.Fix = true, "a change is not in effect yet", "If this lasts, check the proxies and agents that the object concerns."
		return p
	}
	if f.Part.Kind == printer.ListenerPart && f.Type == "Programmed" { // the codes for this type describe the Gateway's own condition
		p.Title, p.Fix = "a listener is not served", "Remove the cause that the message names."
		return p
	}
	if c, known := code.Of(all, code.Condition{Kind: kind, Type: f.Type, Reason: f.Reason}); known {
		p.Warning = c.Severity != code.Error
		return p.as(c)
	}
	p.Title = fmt.Sprintf("the condition %s is %s, with the reason %s", f.Type, f.Status, f.Reason)
	p.Fix = `Remove the cause that the message names. "aetherctl status" with the object's name shows its full status.`
	return p
}

// proxyProblems describes the proxies and agents that do not run their configuration.
func proxyProblems(proxies []fleet.Proxy) (list []Problem) {
	for _, p := range proxies {
		name := strings.ToLower(string(roleOf(p))) + " " + p.ID
		if p.Laggard != "" {
			list = append(list, Problem{
				Title: "a proxy or agent is out of date", Object: name, Message: p.Laggard + " since " + p.LaggardFrom.Local().Format(time.DateTime),
				Fix: `It serves its last configuration. Read its log, which "aetherctl get processes" locates.`,
			})
		}
		for _, r := range p.Refused {
			list = append(list, Problem{
				Title: "Envoy has rejected a resource", Object: name, Message: r.Name.Name + ": " + r.Detail,
				Fix: `Correct the object that the resource comes from. "aetherctl get resources" names it.`,
			})
		}
	}
	return list
}

// checkProblems converts the findings of the installation checks, causes first. It omits the expiry of a certificate
// that is among the known problems.
func checkProblems(checks []check.Check, known []Problem) (list []Problem) {
	isKnown := func(f check.Finding) bool {
		secret := string(object.Secret) + "/" + f.GatewaySecret
		return slices.ContainsFunc(known, func(p Problem) bool { return p.Object == secret && (isExpiry(p) || p.Code == code.CertificateExpiring) })
	}
	for _, c := range checks {
		for _, f := range c.Findings {
			if (c.Result == check.Failed || c.Result == check.Warning) && !isKnown(f) {
				list = append(list, Problem{Warning: f.Result == check.Warning, Title: "installation check " + c.Name, Message: f.Message, Fix: sentence(f.Fix)})
			}
		}
	}
	return list
}

// objectProblems merges the problems of the analysis and of the controller. Either may be nil. If both report a
// problem, the analysis wins, because it knows the file and the field.
func objectProblems(s *statusIndex, o *objectIndex) (list []Problem) {
	type identity struct{ object, detail string }
	found := map[identity]bool{}
	if o != nil {
		list = slices.Clone(o.findings)
	}
	for _, p := range list {
		for _, detail := range []string{string(p.Code), p.Path, ""} {
			found[identity{cmp.Or(p.Object, filepath.Base(p.File)), detail}] = true
		}
	}
	if s == nil {
		return list
	}
	for _, p := range s.faults {
		if !found[identity{p.Object, cmp.Or(string(p.Code), p.Title)}] {
			list = append(list, p)
		}
	}
	others := s.Problems
	if o == nil || o.Translation.Config.Unlisted[object.Gateway] != "" { // the analysis can tell mistakes from the objects of other controllers
		others = slices.Concat(others, s.Idle)
	}
	for _, p := range others {
		if p.Object == "" && p.File == "" || !found[identity{cmp.Or(p.Object, filepath.Base(p.File)), p.Path}] {
			list = append(list, p)
		}
	}
	return list
}

// problemIndex holds the problems of each object.
type problemIndex map[object.Key][]Problem

func indexProblems(list []Problem) problemIndex {
	index := problemIndex{}
	for _, p := range list {
		index.add(p.Object, p)
	}
	return index
}

// add ignores a name that is not Kind/namespace/name.
func (index problemIndex) add(name string, p Problem) {
	if k, err := object.ParseKey(name); err == nil {
		index[k] = append(index[k], p)
	}
}

func isError(p Problem) bool { return !p.Warning }

// mainProblem returns the first error, or else the first warning. The list must not be empty.
func mainProblem(list []Problem) Problem { return list[max(0, slices.IndexFunc(list, isError))] }

// worst returns the severity of the main problem, or healthy if there is none.
func worst(list []Problem, healthy badge) badge {
	if len(list) == 0 {
		return healthy
	}
	return mainProblem(list).severity()
}

// headline returns the title of the main problem, or "".
func headline(list []Problem) string {
	if len(list) == 0 {
		return ""
	}
	p := mainProblem(list)
	if p.Guess {
		return p.Title + " (a guess)"
	}
	return p.Title
}

// problemGroup holds problems of the same kind.
type problemGroup struct {
	Problem           // the first one
	Shown   []Problem // at most the limit of group
	Total   int
}

// Badge returns the severity.
func (g *problemGroup) Badge() badge { return g.severity() }

// CommonFix returns the fix of all the problems that are shown, or "" if they have different ones.
func (g *problemGroup) CommonFix() string {
	if slices.ContainsFunc(g.Shown, func(p Problem) bool { return p.Advice != g.Advice }) {
		return ""
	}
	return cmp.Or(g.Advice, g.Fix)
}

// Omitted returns the number of problems that are not shown.
func (g *problemGroup) Omitted() int { return g.Total - len(g.Shown) }

// group sorts errors before warnings, and otherwise keeps the order.
func group(problems []Problem, limit int) (groups []*problemGroup) {
	type problemKind struct {
		severity   badge
		title, fix string
		guess      bool
	}
	byKind := map[problemKind]*problemGroup{}
	for _, p := range problems {
		kind := problemKind{p.severity(), p.Title, p.Fix, p.Guess}
		g := byKind[kind]
		if g == nil {
			g = &problemGroup{Problem: p}
			byKind[kind], groups = g, append(groups, g)
		}
		if g.Total++; len(g.Shown) < limit {
			g.Shown = append(g.Shown, p)
		}
	}
	slices.SortStableFunc(groups, func(a, b *problemGroup) int { return b.Badge().Tone.rank() - a.Badge().Tone.rank() })
	return groups
}
