package trace

import (
	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/translate"
)

// ingressTLS returns the filter chain that Ingresses add for the request's connection. It is zero if they add none.
func (a *attempt) ingressTLS() translate.IngressTLS {
	if a.listener == nil || !a.listener.Secure || a.listener.Layer4() || a.request.serverName == "" {
		return translate.IngressTLS{}
	}
	return a.view.IngressTLS(a.listener.Table, a.request.serverName)
}

// tracePassthrough follows a connection that an Ingress forwards without ending TLS.
func (a *attempt) tracePassthrough(forward translate.Forward) {
	k := forward.Route
	a.stage, a.used = routed, append(a.used, k)
	a.Rule = &Rule{Route: k.String(), Path: expansion.FieldOf(expansion.ServerRule), Hostname: a.request.serverName}
	expanded, _ := a.view.Ingress(key.NameOf(k))
	for _, site := range expanded.Sites {
		if site.VirtualHost == (key.Host{Table: a.listener.Table, Host: a.request.serverName}) && site.TLS.Passthrough.Field != "" {
			a.Rule.Path = site.TLS.Passthrough.Field
		}
	}
	a.locateRule(k, a.Rule.Path)
	a.note("%s passes TLS through to the backend, so no path, filter or policy applies", k)
	for i, t := range forward.Targets {
		a.addOutcome(a.forward(k, i, t), 1/float64(len(forward.Targets)))
	}
}

// applyIngressTLS adds the headers of the connection's filter chain to a request.
func (a *attempt) applyIngressTLS(received *simulate.Received) {
	chain := a.ingressTLS()
	if len(chain.Secrets) > 0 {
		a.note("the proxy presents the certificate of Secret %s", chain.Secrets[0])
	}
	if chain.Clients.Label != "" {
		received.VerifyClient(chain.Clients.Label, chain.Headers)
		a.note("an Ingress asks the host's clients for a certificate; the trace assumes a valid one with an empty subject")
	}
}
