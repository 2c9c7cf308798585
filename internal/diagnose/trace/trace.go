// Package trace explains where a request goes: its Gateway, listener, rule, policies and backends, and why
// the other candidates do not receive it. In the mesh, it also names the rule that allows or denies the call.
//
// The package decides neither attachment nor precedence. It reads the route tables that the routing graph
// computed, encodes their matches as the controller does, and lets package simulate evaluate them. It
// leaves the decisions of the mesh's policies to package mesh, and performs no I/O of its own.
package trace

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/table"
	"aether.io/aether/internal/routing/translate"
)

// ErrNoGateway means that a request has neither a Gateway nor a caller in the mesh.
var ErrNoGateway = errors.New(`found no valid Gateway that Aether manages; include the Gateway, and check it with "aetherctl analyze"`)

// ErrAmbiguous means that the caller must name a Gateway.
var ErrAmbiguous = errors.New("several Gateways could receive the request")

// Run traces a request through the Gateway named "namespace/name" or "name". If gateway is empty, it selects
// the Gateway with the URL's address, or else the only one that comes closest to serving the request.
func Run(in *analyze.Translation, installation Installation, gateway string, r Request) (result *Result, err error) {
	t := newTracer(in, installation, r)
	in.Graph.Inspect(func(v routing.View) {
		t.view = v
		result, err = t.run(gateway)
	})
	return result, err
}

func newTracer(in *analyze.Translation, installation Installation, r Request) *tracer {
	return &tracer{in: in, installation: installation, request: r, kinds: routing.RouteKinds(), keys: slices.SortedFunc(maps.Keys(in.Objects), object.Key.Compare)}
}

// tracer holds the input of one trace.
type tracer struct {
	in           *analyze.Translation
	installation Installation
	view         routing.View
	kinds        route.Kinds
	keys         []object.Key // sorted
	request      Request
}

// stage is how far a request gets in a Gateway.
type stage uint8

const (
	noPort     stage = iota // no listener has the port and protocol
	noListener              // no listener that is served has the hostname
	noRule
	routed
)

// attempt is the trace of a request through one Gateway, or from a pod.
type attempt struct {
	*tracer
	Result
	gateway   translate.GatewayView
	listener  *translate.ListenerView // nil if none receives the request
	stage     stage
	forwarder object.Key             // the layer 4 route that receives the connection, if any
	tried     map[matchID]bool       // nil unless the request reached the routes of a listener
	used      []object.Key           // the objects that the result depends on
	backends  map[string]key.Service // by Outcome.Backend
	routed    []key.Service          // the backends of the routes of a Service

	// failedCall is the response if a policy of the selected rule needs a Service that has no endpoints.
	failedCall Outcome
	// missedPaths holds the matches whose path the request fails.
	missedPaths []*table.Entry
	// rival is another route with the same host and path as the selected match.
	rival object.Key
	// preempted means that a route of the proxy itself takes the request.
	preempted bool
	// affinity ranks the Gateways on which no rule matches.
	affinity int

	callerPods    []pod          // empty for a Gateway
	routedRequest *routedRequest // nil unless a match of an HTTP route is selected

	triedIngresses map[object.Key]bool
	triedFields    map[ingressField]bool
	triedHosts     map[string]bool // the virtual hosts
	selectedPath   ingressPath     // zero unless the path of an Ingress is selected
}

// matchID identifies a match of a route.
type matchID struct {
	route       object.Key
	rule, match int
}

func (t *tracer) run(name string) (*Result, error) {
	gateways, err := t.gateways(name)
	if err != nil {
		return nil, err
	}
	attempts := make([]*attempt, len(gateways))
	for i, gw := range gateways {
		if attempts[i], err = t.try(gw); err != nil {
			return nil, fmt.Errorf("trace the request through Gateway %s: %w", gw.Name, err)
		}
	}
	slices.SortStableFunc(attempts, func(a, b *attempt) int { return b.compare(a) })
	best, others := attempts[0], attempts[1:]
	if len(others) > 0 && others[0].compare(best) == 0 {
		return nil, t.tie(attempts)
	}
	if best.stage == noPort && t.request.protocol == gatewayv1.TCPProtocolType && best.hasTCPPort() { // the connection would not be closed
		return nil, fmt.Errorf("port %d of Gateway %s has no TCP listener; use the scheme of its listeners: %s", t.request.port, best.gateway.Name, best.ports())
	}
	if best.stage == noPort && best.isUnreadable() {
		return nil, fmt.Errorf("the listeners of Gateway %s cannot be read, so only HTTP on port 80 and HTTPS on port 443 can be traced; pass one of these with --port", best.gateway.Name)
	}
	best.addUnattached()
	best.explainNotFound()
	best.explainRule()
	best.explainRival()
	best.explainCertificates()
	best.decideGateway()
	for _, a := range others {
		if a.isAssumed() {
			continue
		}
		field := map[stage]string{noPort: fieldPort, noListener: fieldHostname}[a.stage]
		best.add(Candidate{Object: a.Gateway, Reason: NoMatch, Field: field, Message: a.Outcomes[0].Message})
	}
	slices.SortStableFunc(best.Candidates, func(a, b Candidate) int { return cmp.Compare(a.distance(), b.distance()) })
	best.addInputNotes()
	return &best.Result, nil
}

// compare orders attempts by how far they get. Among equals, a Gateway that a route for the host names comes first, and
// then a Gateway of the input.
func (a *attempt) compare(o *attempt) int {
	given := func(a *attempt) int {
		if a.isAssumed() {
			return 0
		}
		return 1
	}
	return cmp.Or(cmp.Compare(a.stage, o.stage), cmp.Compare(a.affinity, o.affinity), cmp.Compare(given(a), given(o)))
}

func (a *attempt) isAssumed() bool { return a.in.Stubs[a.gateway.Name.Object(object.Gateway)] }

// isUnreadable reports whether the Gateway stands for one that the user may not read.
func (a *attempt) isUnreadable() bool { return a.isAssumed() && a.in.Config.IsPartial() }

// gateways returns at least one Gateway to try.
func (t *tracer) gateways(name string) ([]translate.GatewayView, error) {
	var all, selected []translate.GatewayView
	var names []string
	for _, k := range t.keys {
		if k.Kind != object.Gateway {
			continue
		}
		gw, managed := t.view.Gateway(key.NameOf(k))
		if !managed {
			continue
		}
		all, names = append(all, gw), append(names, gw.Name.String())
		if name == gw.Name.String() || name == k.Name || name == "" && slices.Contains(gw.Addresses, t.request.address) {
			selected = append(selected, gw)
		}
	}
	switch {
	case len(all) == 0 && t.in.Config.IsPartial():
		return nil, fmt.Errorf(`no route of namespace %s names an existing Gateway, and other namespaces cannot be read; run "aetherctl analyze -n %[1]s"`, t.in.Config.Namespace)
	case len(all) == 0:
		return nil, fmt.Errorf("%w; for a call in the mesh, add --from", ErrNoGateway)
	case len(selected) > 0:
		return selected, nil
	case name != "":
		return nil, fmt.Errorf("found no Gateway %q that Aether manages; choose from %s", name, report.Abbreviate(names))
	}
	return all, nil
}

// tie returns the error for sorted attempts whose first two got equally far.
func (t *tracer) tie(attempts []*attempt) error {
	var names []string
	for _, a := range attempts {
		if a.compare(attempts[0]) != 0 {
			break
		}
		if names = append(names, a.gateway.Name.String()); a.stage == noPort {
			names[len(names)-1] += " (" + a.ports() + ")"
		}
	}
	if attempts[0].stage == noPort {
		return fmt.Errorf("no Gateway listens for %s on port %d; found %s", t.request.protocol, t.request.port, report.Abbreviate(names))
	}
	return fmt.Errorf("%w: %s", ErrAmbiguous, report.Abbreviate(names))
}

func (t *tracer) try(gw translate.GatewayView) (*attempt, error) {
	k, r := gw.Name.Object(object.Gateway), t.request
	a := &attempt{tracer: t, gateway: gw, used: []object.Key{k}}
	a.Gateway, a.Request = k.String(), Summary{URL: r.url, Protocol: string(r.protocol), Port: r.port}
	a.selectListener()
	switch l := a.listener; {
	case l == nil && (r.protocol != gatewayv1.HTTPProtocolType || !a.portServed()):
		a.closeConnection()
	case l != nil && l.Layer4():
		a.traceLayer4()
	case len(a.ingressTLS().Passthrough.Targets) > 0:
		a.tracePassthrough(a.ingressTLS().Passthrough)
	default:
		err := a.traceHTTP()
		if a.stage == noRule {
			a.affinity = a.rateAffinity()
		}
		return a, err
	}
	return a, nil
}

func (a *attempt) add(c Candidate) { a.Candidates = append(a.Candidates, c) }

func (a *attempt) note(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(a.Notes, text) {
		a.Notes = append(a.Notes, text)
	}
}

// ports lists the protocols and ports of the Gateway's listeners.
func (a *attempt) ports() string {
	var list []string
	for _, l := range a.gateway.Listeners {
		if text := fmt.Sprintf("%s %d", l.Protocol, l.Table.Port.Port); !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return strings.Join(list, ", ")
}
