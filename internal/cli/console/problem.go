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
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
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
}

func (p Problem) severity() badge {
	if p.Warning {
		return badge{warning, "Warning"}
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
			list = append(list, Problem{Warning: f.Severity == code.Warning, Object: f.Object, File: f.File, Line: f.Line, Path: f.Path, Message: f.Message}.as(all[i]))
		}
	}
	return list
}

// problemOf converts an unhealthy condition.
func (all catalog) problemOf(k object.Key, f printer.Fault) Problem {
	p, kind := Problem{Object: k.String(), Message: strings.TrimPrefix(f.Part+": "+f.Message, ": ")}, k.Kind
	if isRoute(kind) && kind != object.Ingress { // all route kinds share the codes of HTTPRoute
		kind = object.HTTPRoute
	}
	if f.Status == metav1.ConditionUnknown || f.Reason == "Pending" || f.Reason == "Progressing" {
		p.Warning, p.Title, p.Fix = true, "a change is not in effect yet", "If this lasts, check the proxies and agents that the object concerns."
		return p
	}
	if strings.HasPrefix(f.Part, "listener ") && f.Type == "Programmed" { // the codes for this type describe the Gateway's own condition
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

// checkProblems converts the findings of the installation checks, causes first.
func checkProblems(r check.Report) (list []Problem) {
	for _, c := range r.Checks {
		for _, f := range c.Findings {
			if c.Result == check.Failed || c.Result == check.Warning {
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

// problemGroup holds problems with the same fix.
type problemGroup struct {
	Problem           // the first one
	Shown   []Problem // at most the limit of group
	Total   int
}

// Badge returns the severity.
func (g *problemGroup) Badge() badge { return g.severity() }

// Omitted returns the number of problems that are not shown.
func (g *problemGroup) Omitted() int { return g.Total - len(g.Shown) }

// group sorts errors before warnings, and otherwise keeps the order.
func group(problems []Problem, limit int) (groups []*problemGroup) {
	byKind := map[Problem]*problemGroup{}
	for _, p := range problems {
		kind := Problem{Warning: p.Warning, Title: p.Title, Fix: p.Fix}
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
