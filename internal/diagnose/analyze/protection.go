package analyze

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/analyze/protection"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/report"
)

// lintProtections reports the access checks of other products. It must follow the findings for AuthPolicies.
func (a *analysis) lintProtections(documents []Document) {
	products := Products(a.c, documents)
	if len(products) == 0 {
		return
	}
	a.lintUnreadProtections()
	in := a.protectionInput(documents)
	var outcomes map[protection.Outcome][]object.Key
	a.graph.Inspect(func(v routing.View) {
		in.View = v
		outcomes = protection.Find(in)
	})
	incomplete := map[protection.Check]bool{}
	a.lacksChecks = map[foreign.Origin]bool{}
	for o := range outcomes {
		incomplete[o.Check] = incomplete[o.Check] || o.State != protection.Replaced
		a.lacksChecks[o.Origin] = a.lacksChecks[o.Origin] || o.State != protection.Replaced
	}
	for o, targets := range outcomes {
		if o.State != protection.Replaced || !incomplete[o.Check] {
			a.add(a.documentOf(o.Origin, documents), protectionFinding(o, targets))
		}
	}
}

// lintUnreadProtections reports the places where another product may have access checks that the analysis cannot read.
func (a *analysis) lintUnreadProtections() {
	for kind := range a.c.Unlisted {
		if p := foreign.ProductOfKind(kind); p != "" {
			a.findings = append(a.findings, Finding{
				Code: code.ProtectionUnknown, Severity: code.Warning, Object: string(kind),
				Message: "cannot be listed, so it is unknown whether Aether lacks an access check of " + p.Title(),
			})
		}
	}
	origins := a.origins()
	for _, k := range a.keysOf(object.ConfigMap) {
		origin := foreign.Origin{Product: foreign.EnvoyGateway, Key: k}
		if foreign.HasExtensionServer(k, a.objects[k]) && !origins[origin] {
			a.report(k, code.ProtectionUnknown, "data", "Envoy Gateway's extension server may add access checks; review it, and annotate the new Gateway with %s=%s",
				foreign.OriginAnnotation, origin)
		}
	}
}

func protectionFinding(o protection.Outcome, targets []object.Key) Finding {
	var names []string
	for _, k := range targets {
		names = append(names, k.String())
	}
	slices.Sort(names)
	names = slices.Compact(names)
	f := Finding{Severity: code.Info, Key: o.Origin.Key, Origin: o.Origin, Path: o.Path}
	check, list := o.Origin.Product.Title()+"'s "+o.Name, report.Abbreviate(names)
	switch o.State {
	case protection.Lost:
		f.Code, f.Severity, f.Affects = code.ProtectionLost, code.Error, names
		f.Message = fmt.Sprintf("%s has no replacement for %s: %s", check, list, o.Why)
	case protection.Pending:
		f.Code = code.ProtectionPending
		f.Message = fmt.Sprintf("%s would be lost for %s in Aether's mesh: %s", check, list, o.Why)
	case protection.Unknown:
		f.Code = code.ProtectionUnknown
		f.Severity = code.Warning
		f.Message = fmt.Sprintf("%s is lost if it protected %s before: %s; if it did not, annotate the route or its Gateway with %s=%s",
			check, list, o.Why, foreign.OriginAnnotation, o.Origin)
	case protection.Replaced:
		f.Code = code.ProtectionReplaced
		f.Message = fmt.Sprintf("%s has a replacement for %s; their credentials, addresses and rules were not compared", check, list)
	}
	return f
}

// documentOf returns an empty document for a workload of a cluster.
func (a *analysis) documentOf(o foreign.Origin, documents []Document) *Document {
	i := slices.IndexFunc(documents, func(d Document) bool {
		return d.Foreign != nil && d.Foreign.Origin() == o || d.Workload != nil && d.Workload.Owner == o.Key
	})
	if i >= 0 {
		return &documents[i]
	}
	return cmp.Or(a.documents[o.Key], &Document{})
}

func (a *analysis) protectionInput(documents []Document) protection.Input {
	in := protection.Input{
		Objects: a.objects, Complete: a.hasAll(object.Gateway, object.HTTPRoute), Classes: a.classProducts(), TrustDomain: standInDomain,
		Served: map[object.Key]bool{}, Unusable: map[object.Key]bool{},
	}
	for _, d := range a.foreign {
		in.Foreign = append(in.Foreign, d.Foreign)
	}
	for k := range a.served() {
		in.Served[k] = true
	}
	for _, f := range a.findings {
		restricts := f.Key.Kind == object.AuthPolicy || f.Key.Kind == object.InspectionPolicy
		if restricts && f.Severity == code.Error && !strings.HasPrefix(f.Path, "spec.targetRefs") {
			in.Unusable[f.Key] = true
		}
	}
	for _, w := range slices.Concat(a.workloads, a.c.Pods) {
		in.Pods = append(in.Pods, protection.Pod{Pod: w.Pod, Owner: w.Owner, Excluded: !a.joinsMesh(w.Pod)})
	}
	for _, name := range Namespaces(documents) {
		if a.c.Mesh != MeshDisabled && a.c.MayJoinMesh(name) {
			in.Namespaces = append(in.Namespaces, a.protectedNamespace(name))
		}
	}
	return in
}

// MayJoinMesh reports whether a label can add a namespace to the mesh.
func (c Config) MayJoinMesh(namespace string) bool {
	return mesh.Policy{ReleaseNamespace: c.ReleaseNamespace}.ExcludeNamespace(namespace, nil) != mesh.SystemNamespace
}

func (a *analysis) protectedNamespace(name string) protection.Namespace {
	labels := a.labelsOfNamespace(name)
	n := protection.Namespace{
		Name: name, Strict: mesh.IsStrict(labels), DefaultAccess: cmp.Or(mesh.DefaultAccessOf(labels), a.c.DefaultAccess),
		Access: a.podPolicies(object.AccessPolicy, name, standInDomain), Egress: a.podPolicies(object.EgressPolicy, name, standInDomain),
	}
	n.Meshed = a.mayBeManaged(name) || a.labelsMissing(name) && len(n.Access)+len(n.Egress) > 0
	return n
}

// origins returns the objects of other products that valid objects replace.
func (a *analysis) origins() map[foreign.Origin]bool {
	all := map[foreign.Origin]bool{}
	for _, o := range a.objects {
		for _, origin := range foreign.Origins(o) {
			all[origin] = true
		}
	}
	return all
}

// isReplaced reports whether an object of another product needs no warning. Without an annotation, only a policy
// that has nothing but access checks can be known to be replaced.
func (a *analysis) isReplaced(o *foreign.Object, origins map[foreign.Origin]bool) bool {
	lacks, checked := a.lacksChecks[o.Origin()]
	return !lacks && (origins[o.Origin()] || checked && protection.OnlyChecksAccess(o))
}
