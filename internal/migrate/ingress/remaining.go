package ingress

import (
	"cmp"
	"reflect"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/diagnose/analyze"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// inspectRemaining translates the input without the selected Ingresses. The Ingresses of a host share settings, so
// deleting one can change the others.
func (m *migration) inspectRemaining(documents []analyze.Document) error {
	if len(m.expansions) == len(m.selected) {
		return nil
	}
	after, err := analyze.Translate(m.config.Analysis, slices.DeleteFunc(slices.Clone(documents), func(d analyze.Document) bool { return m.selected[d.Key] != nil }))
	if err != nil {
		return err
	}
	after.Graph.Inspect(func(v routing.View) {
		for _, s := range m.sites() {
			m.remaining[s.VirtualHost] = v.Lookup(s.VirtualHost.Table, s.VirtualHost.Host).Entries
		}
		for _, k := range key.Sorted(m.expansions, object.Key.Compare) {
			if m.selected[k] == nil {
				x, _ := v.Ingress(key.Name{Namespace: k.Namespace, Name: k.Name})
				m.compare(k, m.expansions[k], x)
			}
		}
	})
	return nil
}

// compare reports the changes of an Ingress that stays to the selected Ingresses of the same host.
func (m *migration) compare(k object.Key, before, after route.Expansion) {
	for _, was := range before.Sites {
		i := slices.IndexFunc(after.Sites, func(s route.ExpandedSite) bool { return s.VirtualHost == was.VirtualHost && s.Name == was.Name })
		if i < 0 {
			continue
		}
		severity, change := difference(was.Rules, after.Sites[i].Rules)
		if change == "" {
			continue
		}
		for _, in := range m.sources {
			if slices.ContainsFunc(in.object.Spec.Rules, func(r networkingv1.IngressRule) bool { return expansion.HostName(r.Host) == was.Name }) {
				in.Note(severity, "", "deleting the Ingress %s %s on host %s; move both at the same time, or give that one the settings", change, k, was.Name)
			}
		}
	}
}

// pathsOf returns the distinct paths of the rules that are not for unmatched requests.
func pathsOf(rules []expansion.Rule) (list []envoyroute.PathMatch) {
	for _, r := range rules {
		if r.Name != expansion.DefaultRule && !slices.Contains(list, r.Path) {
			list = append(list, r.Path)
		}
	}
	return list
}

// difference describes the most important change between the rules of a host, or returns "".
func difference(before, after []expansion.Rule) (severity migrate.Severity, change string) {
	severity = migrate.Warning
	if slices.ContainsFunc(before, func(r expansion.Rule) bool { return restricts(&r) }) && !slices.Equal(pathsOf(before), pathsOf(after)) {
		return migrate.Error, "changes which requests meet the restrictions of"
	}
	for i := range before {
		was := &before[i]
		has := func(same func(r *expansion.Rule) bool) bool {
			return slices.ContainsFunc(after, func(r expansion.Rule) bool {
				return r.Name == was.Name && slices.Equal(r.Headers, was.Headers) && slices.Equal(r.Patterns, was.Patterns) && same(&r)
			})
		}
		switch {
		case was.Direct != nil && was.Direct.Status == 503:
		case restricts(was) && !has(func(r *expansion.Rule) bool {
			return reflect.DeepEqual(r.Auth, was.Auth) && reflect.DeepEqual(r.Firewall, was.Firewall) && reflect.DeepEqual(r.Direct, was.Direct)
		}):
			return migrate.Error, "removes restrictions from"
		case has(func(r *expansion.Rule) bool {
			return r.Path == was.Path && reflect.DeepEqual(r.Filters, was.Filters) && slices.Equal(r.Backends, was.Backends)
		}):
		case was.Redirect != nil && was.Redirect.Scheme == "https":
			change = "ends the HTTPS redirect of"
		case slices.ContainsFunc(after, func(r expansion.Rule) bool { return r.Name == was.Name && r.Path.Kind != was.Path.Kind }):
			change = cmp.Or(change, "ends the matching by regular expressions for")
		default:
			change = cmp.Or(change, "changes the rules of")
		}
	}
	return severity, change
}
