// Package ingress converts Ingresses into Gateway API objects and policies.
//
// It reads no annotation. The routing graph expands each Ingress into ordered rules, and this package turns their
// conditions into matches whose ranks keep that order, also against the routes and Ingresses that stay. Whatever it
// cannot express gets a [migrate.Note], and never admits more requests. The package performs no I/O.
//
// Unlike [migrate.Convert], it does not analyze its output, which can depend on settings that the user merges by hand.
package ingress

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/table"
)

// Config selects the Ingresses to convert. The default Gateway is that of the Ingress's class, or else the chart's.
type Config struct {
	migrate.Config
	// Ingresses limits the Ingresses to convert, unless it is empty.
	Ingresses []key.Name
	// ParametersMerged means that the GatewayParameters have the result's settings for client certificates and the Service.
	ParametersMerged bool

	// Choices selects a controller. By default, all are converted whose classes Aether does not serve.
	ingressnginx.Choices
}

func (c *Config) selects(k object.Key) bool {
	return k.Kind == object.Ingress && (c.Namespace == "" || c.Namespace == k.Namespace) &&
		(len(c.Ingresses) == 0 || slices.Contains(c.Ingresses, key.Name{Namespace: k.Namespace, Name: k.Name}))
}

// migration holds the state of one call to Convert.
type migration struct {
	config      *Config
	plan        *plan
	translation *analyze.Translation
	objects     map[object.Key]object.Object
	view        routing.View
	languages   *httpmatch.Languages
	policies    map[policyTarget][]object.Key
	expansions  map[object.Key]route.Expansion // one for each Ingress that Aether serves, selected or not
	remaining   map[key.Host][]table.Entry     // the matches after the selected Ingresses are deleted

	sources   []*source
	selected  map[object.Key]*source
	listeners map[key.Host]*listener
	names     map[object.Key]bool // the objects of the result
	gateways  map[key.Name]*needs
}

// Convert converts the selected Ingresses, and their controllers.
func Convert(c Config, documents []analyze.Document) (result migrate.Result, err error) {
	documents, _ = c.SplitEarlier(documents, func(o foreign.Origin) bool { return o.Product == "" && c.selects(o.Key) })
	p, err := newPlan(&c, documents)
	if err != nil {
		return nil, err
	}
	t, err := analyze.Translate(c.Analysis, p.documents)
	if err != nil {
		return nil, err
	}
	m := &migration{
		config: &c, plan: p, translation: t, objects: t.Objects, languages: httpmatch.NewLanguages(), policies: indexPolicies(t.Objects),
		expansions: map[object.Key]route.Expansion{}, remaining: map[key.Host][]table.Entry{}, selected: map[object.Key]*source{},
		listeners: map[key.Host]*listener{}, names: map[object.Key]bool{}, gateways: map[key.Name]*needs{},
	}
	t.Graph.Inspect(func(v routing.View) {
		m.view = v
		result, err = m.run(p.documents)
	})
	return result, err
}

func (m *migration) run(documents []analyze.Document) (migrate.Result, error) {
	skipped, err := m.selectIngresses(documents)
	if err != nil {
		return nil, err
	}
	if len(m.sources)+len(skipped)+len(m.plan.classes) == 0 {
		return nil, errors.New("found no Ingress to convert, and no controller of ingress-nginx whose class Aether does not serve yet; name its ConfigMap with --configmap")
	}
	if err := m.checkListenerSets(); err != nil {
		return nil, err
	}
	if err := m.inspectRemaining(documents); err != nil {
		return nil, err
	}
	m.planListeners()
	hosts := map[key.Host][]*site{}
	for _, s := range m.sites() {
		hosts[s.VirtualHost] = append(hosts[s.VirtualHost], s)
	}
	for _, at := range key.Sorted(hosts, key.Host.Compare) {
		v := m.virtualHost(at, hosts[at])
		v.hasClass = m.plan.hasClass(at.Table.Gateway)
		v.convert()
	}
	m.closeMixedClasses()
	var classes, sections migrate.Result
	for _, in := range m.sources {
		if class := m.plan.classOf(in.object); class != nil && class.closed {
			in.closed = true
			in.Note(migrate.Error, "", "all rules answer 503, because %s has a restriction that is not converted", class.Subject)
		}
		if err := m.convert(in); err != nil {
			return nil, fmt.Errorf("convert %s: %w", in.key(), err)
		}
		sections = append(sections, in.Section)
	}
	for _, class := range m.plan.classes {
		own, err := m.classSections(class)
		if err != nil {
			return nil, err
		}
		classes = append(classes, own...)
	}
	result := slices.Concat(migrate.Result{m.general(), m.unknowns()}, classes, m.gatewaySections(), skipped, sections)
	m.setVerdicts(result)
	return result, nil
}

// setVerdicts gives a verdict to each Ingress that is converted, or that an error keeps from being converted.
// An Ingress can have several sections, such as one with the findings of its controller.
func (m *migration) setVerdicts(result migrate.Result) {
	sections, last := map[string]migrate.Result{}, map[string]int{}
	for i, s := range result {
		sections[s.Subject] = append(sections[s.Subject], s)
		last[s.Subject] = i
	}
	for _, k := range slices.AppendSeq(slices.Clone(m.plan.withheld), maps.Keys(m.translation.Documents)) {
		own := sections[k.String()]
		failed := k.Kind == object.Ingress && own.Errors() > 0
		if failed || m.selected[k] != nil {
			result[last[k.String()]].Verdict = migrate.VerdictOf(own...)
		}
	}
}

// unknowns returns the notes for the controllers that the input may lack.
func (m *migration) unknowns() (s migrate.Section) {
	for _, kind := range []object.Kind{ingressnginx.Deployment, ingressnginx.DaemonSet} {
		if why, unlisted := m.config.Analysis.Unlisted[kind]; unlisted {
			s.Note(migrate.Warning, "", "the kind %s cannot be listed: %s", kind, why)
		}
	}
	if slices.ContainsFunc(m.sources, func(in *source) bool { return m.isAssumed(m.expansions[in.key()]) && m.plan.classOf(in.object) == nil }) {
		s.Note(migrate.Warning, "", "found no controller of ingress-nginx, so its flags, ConfigMap and Service are unknown, and the defaults are assumed; add it to the input, or name its ConfigMap with --configmap")
	}
	return s
}

func (m *migration) sites() (list []*site) {
	for _, in := range m.sources {
		list = append(list, in.sites...)
	}
	return list
}

// selectIngresses sets the sources, and returns a section for each document that cannot be converted.
func (m *migration) selectIngresses(documents []analyze.Document) (skipped migrate.Result, err error) {
	for _, n := range m.config.Ingresses {
		if k := n.Object(object.Ingress); m.translation.Documents[k] == nil && !slices.Contains(m.plan.withheld, k) || !m.config.selects(k) {
			return nil, fmt.Errorf("found no Ingress %s", n)
		}
	}
	for i := range documents {
		if s := m.unusable(&documents[i]); len(s.Notes) > 0 {
			skipped = append(skipped, s)
		}
	}
	for _, k := range key.Sorted(m.objects, object.Key.Compare) {
		o, is := m.objects[k].(*networkingv1.Ingress)
		if !is {
			continue
		}
		x, served := m.view.Ingress(key.Name{Namespace: k.Namespace, Name: k.Name})
		if served {
			m.expansions[k] = x
		}
		switch s := (migrate.Section{Subject: k.String()}); {
		case !m.config.selects(k):
		case !served:
			s.Note(map[bool]migrate.Severity{false: migrate.Info, true: migrate.Error}[len(m.config.Ingresses) > 0], "", "is not converted, because it belongs to another controller, or its class does not select its namespace")
			skipped = append(skipped, s)
		case m.isAssumed(x) && !m.plan.covers(o):
			skipped = append(skipped, m.unplanned(o))
		case x.Class.Invalid == "" && m.config.Gateway != (key.Name{}) && x.Class.Gateway() != m.config.Gateway:
			return nil, fmt.Errorf("IngressClass %s serves %s on Gateway %s; omit --gateway, so that its routes keep the address", x.Class.Name, k, x.Class.Gateway())
		default:
			m.addSource(newSource(o, x))
		}
	}
	m.noteCanaries()
	return skipped, nil
}

// noteCanaries names the canaries that are not selected, but share a host with a selected Ingress.
func (m *migration) noteCanaries() {
	for _, k := range key.Sorted(m.expansions, object.Key.Compare) {
		x := m.expansions[k]
		if m.selected[k] != nil || len(x.Sites) > 0 || x.Class.Spec.Dialect != configv1.IngressDialectNginx {
			continue
		}
		hosts := nginx.CanaryHosts(m.objects[k].(*networkingv1.Ingress), x.Class)
		for _, in := range m.sources {
			if slices.ContainsFunc(m.expansions[in.key()].Sites, func(s route.ExpandedSite) bool { return slices.Contains(hosts, s.Name) }) {
				in.Note(migrate.Warning, "", "the routes include the share of the canary %s, which no longer controls it; delete the canary with its main Ingress", k)
			}
		}
	}
}

// unusable reports a document that may be a selected Ingress, or may protect one, but is invalid or a duplicate.
func (m *migration) unusable(d *analyze.Document) migrate.Section {
	s := migrate.Section{Subject: d.Key.String()}
	switch {
	case d.Key == (object.Key{}):
		s.Subject = d.File
	case !m.config.selects(d.Key):
		return s
	case d.Object != nil && m.objects[d.Key] != d.Object:
		s.Note(migrate.Error, "", "the definition in %s is not converted, because the input has an earlier one", d.File)
	}
	for _, p := range d.Problems {
		if p.Rejected || p.Unknown && d.Key.Kind == object.Ingress {
			s.Note(migrate.Error, p.Path, "the manifest is invalid: %s", p.Message)
		}
	}
	return s
}

// addSource adds an Ingress, with the findings of its status.
func (m *migration) addSource(in *source) {
	m.sources, m.selected[in.key()] = append(m.sources, in), in
	if len(in.sites) > 0 {
		gw := in.sites[0].VirtualHost.Table.Gateway
		m.gateways[gw] = cmp.Or(m.gateways[gw], &needs{})
		in.needs = m.gateways[gw]
		gateway, _ := m.view.Gateway(gw) // it exists, because it serves the site
		in.http = gateway.HTTP
		m.checkPublishedAddresses(in, gw)
		in.closeForeignPasswords()
	}
	for _, c := range m.view.Status(in.key()).Causes {
		severity := migrate.Warning
		switch {
		case c.Reason == report.ReasonUnsupportedSetting, c.Type == string(gatewayv1.RouteConditionAccepted):
			severity = migrate.Error
		case c.Reason == report.ReasonSettingIgnored:
			severity = migrate.Info
		}
		in.Note(severity, c.Path, "%s", c.Message)
	}
	if len(in.sites) > 0 || len(in.Notes) > 0 {
		return
	}
	in.Note(migrate.Info, "", "has no rules of its own; a canary is part of the routes of its main Ingress, so delete both together")
}

// general returns the differences that concern every Ingress.
func (m *migration) general() (s migrate.Section) {
	if len(m.sources) == 0 {
		return s
	}
	for _, in := range m.sources {
		noteDialect(&s, in)
	}
	for _, text := range []string{
		"X-Forwarded-For and X-Request-ID follow the Gateway's settings",
		"paths are compared as sent: with repeated slashes or %2F, a request can reach a broader rule, but not past a rule that restricts access",
		"the redirects to HTTPS and www keep a trailing slash",
		"limits answer 429 instead of 503, and a rate limit counts separately for each HTTPRoute",
		"a missing Service or an unusable AuthPolicy answers 500 instead of 503",
		"a wildcard host matches any number of labels, and not just one",
		"a canary or a backend keeps its requests while it has no endpoints",
		"a gRPC backend needs appProtocol: " + h2c + " on its Service port",
		"deleting an Ingress can end the regular expression matching and the HTTPS redirect of the other Ingresses of its host",
	} {
		s.Note(migrate.Info, "", "%s", text)
	}
	return s
}
