package trace

import (
	"fmt"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/translate"
)

// traceStream follows an HTTPS request whose server name selects a TLS listener.
func (a *attempt) traceStream(l *translate.ListenerView) {
	a.Request.Protocol = string(l.Protocol)
	k, targets := a.view.Forward(l.Table, a.request.serverName)
	if k == (object.Key{}) {
		a.addOutcome(Outcome{Closed: true, Message: fmt.Sprintf("listener %s has no route for the TLS server name", l.Name)}, 1)
		return
	}
	a.stage, a.used, a.Rule = routed, append(a.used, k), &Rule{Route: k.String(), Path: "spec.rules[0]"}
	a.note("the proxy forwards the connection without reading the request")
	var total float64
	for _, t := range targets {
		total += float64(t.Weight)
	}
	for _, t := range targets {
		if t.Weight > 0 {
			a.addOutcome(a.streamOutcome(t), float64(t.Weight)/total)
		}
	}
	if total == 0 {
		a.addOutcome(Outcome{Closed: true, Message: "every backend has weight 0"}, 1)
	}
}

func (a *attempt) streamOutcome(t route.Target) Outcome {
	if t.Service == (key.Service{}) {
		return Outcome{Closed: true, Message: "the backendRef is invalid"}
	}
	o, failure := a.backend(t.Service)
	o.Closed, o.Message = failure != "", failure
	return o
}
