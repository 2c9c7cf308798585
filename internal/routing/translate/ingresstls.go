package translate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/credential"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/routepolicy"
)

// httpsListener holds the parts of an HTTPS listener that its Ingresses depend on.
type httpsListener struct {
	Section      key.Section
	Host         string
	Certificates []certs.Candidate // empty if the listener is not served
	Verified     gateway.VerifiedHosts
	Scopes       []scope.Scope
}

func (tr *translator) computeHTTPSListener(c *incremental.Node, t key.Table) httpsListener {
	for owner, i := range tr.chainOwners.Each(c, t) { // at most one
		declared, _ := tr.declaration(c, t.Gateway, owner)
		s, l := declared.Sections[i], tr.partOf(c, t)
		ch, _ := l.chainOf(t)
		return httpsListener{
			Section: key.Section{Parent: owner, Section: s.Name}, Host: s.Host, Certificates: tr.candidates(c, ch.Secrets),
			Verified: tr.settings.Get(c, t.Gateway).Clients.Verified, Scopes: l.scopes(),
		}
	}
	return httpsListener{}
}

// decidedTLS is the outcome of the requests that Ingresses make for a host of an HTTPS listener.
type decidedTLS struct {
	Chain     hostChain
	Resources []resource.Name
	Causes    map[object.Key][]report.Cause
}

// tlsDecision is the state of computing a decidedTLS.
type tlsDecision struct {
	*translator
	decidedTLS
	node     *incremental.Node
	host     key.Host
	https    httpsListener
	requests map[object.Key]route.HostTLS
	order    []object.Key // the oldest first, and then the greatest name
}

// computeHostTLS decides the certificate, the client certificate settings and the passthrough of a host.
func (tr *translator) computeHostTLS(c *incremental.Node, h key.Host) decidedTLS {
	d := &tlsDecision{translator: tr, node: c, host: h, https: tr.httpsListener.Get(c, h.Table), requests: tr.routes.TLS.All(c, h)}
	d.order = key.Sorted(d.requests, func(a, b object.Key) int {
		return cmp.Or(cmp.Compare(d.requests[a].Created, d.requests[b].Created), strings.Compare(b.String(), a.String()))
	})
	if len(d.https.Certificates) == 0 {
		for _, k := range d.order {
			d.report(k, condition.Effective, report.ReasonBehaviorDiffers, "spec.tls", "host %s is not served over TLS, because the listener has no usable certificate of its own", h.Host)
		}
		return d.decidedTLS
	}
	if !d.passThrough() {
		d.terminate()
	}
	if d.Chain.isOwn() {
		tr.hostChains.Put(c, h.Table, h.Host, d.Chain)
	}
	return d.decidedTLS
}

func (d *tlsDecision) report(k object.Key, conditionType, reason, field, format string, args ...any) {
	if d.Causes == nil {
		d.Causes = map[object.Key][]report.Cause{}
	}
	d.Causes[k] = append(d.Causes[k], report.Cause{Path: field, Type: conditionType, Problem: condition.Problemf(reason, format, args...).At("%s", field)})
}

// first returns the Ingress that decides a setting, or false if none has it.
func (d *tlsDecision) first(has func(route.HostTLS) bool) (object.Key, bool) {
	if i := slices.IndexFunc(d.order, func(k object.Key) bool { return has(d.requests[k]) }); i >= 0 {
		return d.order[i], true
	}
	return object.Key{}, false
}

// belongsToListener reports whether the listener's certificate is meant for the host, and not only its default.
func (d *tlsDecision) belongsToListener() bool {
	host, covered := d.host.Host, false
	for _, c := range d.https.Certificates {
		for _, name := range c.DNSNames {
			if name != host && hostname.Covers(host, name) || name == host && !hostname.IsWildcard(host) {
				return true
			}
			covered = covered || expansion.Covers(name, host)
		}
	}
	if host == d.https.Host || covered && d.https.Host != hostname.Any {
		return true
	}
	if covered { // a wildcard is only a default, unless a route relies on it
		for k := range d.tables.Routes.Each(d.node, d.host) {
			if k.Kind != object.Ingress && k.Kind != "" {
				return true
			}
		}
	}
	return false
}

// verifiedByGateway returns the client certificate settings that the Gateway has for the host.
func (d *tlsDecision) verifiedByGateway() (clients envoy.ClientCertificates, verified, usable bool) {
	own := d.credentials.Clients(d.node, credential.ClientsKey{Port: d.host.Table.Port, Host: d.https.Verified.For(d.host.Host).Host})
	return own.ClientCertificates, own.Trust != "", own.Rejected.IsZero()
}

// passThrough forwards the host's connections, if an Ingress asks for that and no setting of the Gateway is bypassed.
func (d *tlsDecision) passThrough() bool {
	k, asked := d.first(func(r route.HostTLS) bool { return r.Stream != key.Service{} })
	if !asked {
		return false
	}
	var why string
	_, verified, _ := d.verifiedByGateway()
	switch policy, enforced := d.routePolicies.Enforced(d.node, routepolicy.Site{Listener: d.https.Section, Gateway: d.host.Table.Gateway}); {
	case hostname.IsWildcard(d.host.Host):
		why = "it is a wildcard"
	case d.belongsToListener():
		why = "the listener has a certificate for it"
	case verified:
		why = "the Gateway verifies the certificates of its clients"
	case enforced:
		why = fmt.Sprintf("that would bypass %s %s/%s", policy.Kind, policy.Namespace, policy.Name)
	default:
		d.Chain.Proxy = forward{table: d.host.Table, route: k, host: d.host.Host}
		d.forwards.Put(d.node, d.Chain.Proxy, none{}, []route.Target{{Service: d.requests[k].Stream, Weight: 1}})
		return true
	}
	d.report(k, condition.Effective, report.ReasonBehaviorDiffers, "metadata.annotations",
		"the connections of host %s are not passed through, because %s; the proxy ends TLS, and starts it again to the backend", d.host.Host, why)
	return false
}

// terminate gives the host its own filter chain, if it needs another certificate or client settings than the listener's.
func (d *tlsDecision) terminate() {
	clients, verified, usable := d.verifiedByGateway()
	group := envoy.CertificateGroup{SNI: []string{d.host.Host}, Own: true, Clients: clients}
	if secret, exists := d.certificate(); exists && usable {
		group.Secrets = []string{secret.String()}
		for _, in := range d.https.Scopes {
			d.secrets.Put(d.node, key.Scoped[key.Name]{Scope: in, Of: secret}, d.host.Table.Name+"|"+d.host.Host, none{})
		}
		d.Resources = resource.NamesOf(d.credentials.SecretOfAnyType(d.node, secret).Resource)
	}
	switch k, asked := d.first(func(r route.HostTLS) bool { return r.Clients.CA != key.Name{} }); {
	case !asked:
	case verified || d.host.Host == d.https.Host:
		for _, k := range d.order {
			d.report(k, string(gatewayv1.RouteConditionPartiallyInvalid), report.ReasonUnsupportedSetting, d.requests[k].Clients.Field,
				"the Gateway decides the handshake of host %s, so its requests fail; set clients.tls.clientCertificates in the GatewayParameters instead", d.host.Host)
		}
	default:
		d.askForCertificates(&group, d.requests[k].Clients)
	}
	if len(group.Secrets) > 0 {
		d.Chain.Group = group
	}
}

// askForCertificates makes a host's handshake verify clients.
func (d *tlsDecision) askForCertificates(group *envoy.CertificateGroup, c expansion.Clients) {
	ca := c.CA.Object(object.Secret)
	name := d.host.Table.Name + "/clients/" + d.host.Host
	bundle, err := envoy.Trust{Name: name, CACerts: d.credentials.Bundle(d.node, ca).CACerts, Origin: []object.Key{ca}}.Resource()
	if err != nil { // not expected: the dialect has checked the Secret, and its routes refuse other connections
		return
	}
	for _, in := range d.https.Scopes {
		d.put(d.node, in, bundle)
	}
	if len(group.Secrets) == 0 {
		group.Secrets = certs.Covering(d.https.Certificates, d.host.Host)
	}
	group.Clients, group.Headers = envoy.ClientCertificates{Trust: name, Optional: true, Label: c.Label, MaxDepth: c.MaxDepth}, c.Headers
	d.Resources = append(d.Resources, bundle.Name)
}

// certificate returns the Secret that replaces the listener's default certificate, if there is one.
func (d *tlsDecision) certificate() (chosen key.Name, exists bool) {
	owner, _ := d.first(func(r route.HostTLS) bool { return r.Declared })
	for _, k := range d.order {
		s, usable := d.usableSecret(k)
		switch {
		case !usable || s.Name == chosen:
		case d.belongsToListener():
			d.report(k, condition.Effective, report.ReasonBehaviorDiffers, s.Field, "host %s keeps the certificate of its listener, which an Ingress cannot replace", d.host.Host)
		case k != owner:
			d.report(k, condition.Effective, report.ReasonSettingIgnored, s.Field, "an older Ingress decides the certificate of host %s", d.host.Host)
		default:
			chosen, exists = s.Name, true
		}
	}
	return chosen, exists
}

// usableSecret returns the first certificate of an Ingress that suits the host, or reports why there is none.
func (d *tlsDecision) usableSecret(k object.Key) (expansion.Secret, bool) {
	const resolvedRefs = string(gatewayv1.RouteConditionResolvedRefs)
	var failed expansion.Secret
	var why string
	for _, s := range d.requests[k].Secrets {
		c := d.credentials.SecretOfAnyType(d.node, s.Name)
		covers := slices.ContainsFunc(c.DNSNames, func(name string) bool { return expansion.Covers(name, d.host.Host) })
		switch {
		case c.Resource != nil && (covers || s.AnyName || len(c.DNSNames) == 0 && s.Listed): // an old certificate has only a common name
			if c.Problem != "" {
				d.report(k, resolvedRefs, report.ReasonInvalidCertificate, s.Field, "Secret %s %s", s.Name, c.Problem)
			}
			return s, true
		case s.Listed && why == "":
			failed, why = s, cmp.Or(c.Problem, "has a certificate for other names")
		}
	}
	if why != "" {
		d.report(k, resolvedRefs, report.ReasonInvalidCertificate, failed.Field, "Secret %s: %s; host %s gets the listener's certificate", failed.Name, why, d.host.Host)
	}
	return expansion.Secret{}, false
}
