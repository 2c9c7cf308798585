package translate

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/table"
)

// listener is one validated port of a Gateway. It omits the layout of the route tables, so it does not
// depend on routes.
type listener struct {
	Places   []socket                     // the active scope is first
	Rejected map[string]condition.Problem // Accepted problems, by section ID
	Refs     map[string]condition.Problem // ResolvedRefs problems, by section ID
	Chains   []chain                      // in the order of their sections
	Origin   []object.Key                 // the Gateway and the ListenerSets that use the port
}

// socket is a port that the proxies of one scope bind.
type socket struct {
	Scope scope.Scope
	Port  uint32
}

// bound reports whether the listener has a port to bind.
func (l listener) bound() bool { return len(l.Places) > 0 }

func (l listener) scopes() []scope.Scope {
	var list []scope.Scope
	for _, at := range l.Places {
		list = append(list, at.Scope)
	}
	return list
}

// chain describes an Envoy filter chain and its route table.
type chain struct {
	Table   key.Table
	SNI     []string
	Secrets []key.Name
	Clients envoy.ClientCertificates
}

func (l listener) reaches(t key.Table) bool {
	return slices.ContainsFunc(l.Chains, func(ch chain) bool { return ch.Table == t })
}

// computeListener validates a port's filter chains and requests their secrets and runtime keys.
func (u *Units) computeListener(c *incremental.Cell, k key.Port) listener {
	gw, as := u.gateway.Get(c, k.Gateway), u.parent.Get(c, k.Gateway)
	l := listener{
		Rejected: map[string]condition.Problem{}, Refs: map[string]condition.Problem{},
		Origin: []object.Key{k.Gateway.Object(object.Gateway)},
	}
	if !as.Served {
		return l
	}
	var taken socketTaken
	if l.Places, taken = u.sockets(c, k, gw, as.Scopes); !l.bound() && taken == (socketTaken{}) {
		return l
	}
	for _, s := range as.Sections {
		if !s.Accepted() || s.Table.Port != k {
			continue
		}
		l.Origin = append(l.Origin, s.Parent().Object(s.Parent().Kind))
		next := chain{Table: s.Table}
		if s.Secure {
			u.secure(c, s, &next, l, gw)
			if _, bad := l.Rejected[s.ID()]; bad {
				continue
			}
		}
		if !l.bound() {
			l.Rejected[s.ID()] = taken.from(s)
		} else if why := u.refuse(s, l, next, gw); !why.IsZero() {
			l.Rejected[s.ID()] = why
		} else if (!s.Secure || len(next.Secrets) > 0) && !l.reaches(s.Table) { // HTTP sections share a table
			l.Chains = append(l.Chains, next)
		}
	}
	slices.SortFunc(l.Origin, object.Key.Compare)
	l.Origin = slices.Compact(l.Origin)
	for _, in := range l.scopes() {
		if n := gw.Clients.Connections; n > 0 && len(l.Chains) > 0 {
			u.layers.Limits.Put(c, in, k, n)
		}
		for _, ch := range l.Chains {
			u.layers.Tables.Put(c, in, ch.Table, none{})
			for _, s := range ch.Secrets {
				u.secrets.Put(c, key.Placed[key.Name]{Scope: in, Of: s}, ch.Table.Name, none{})
			}
		}
	}
	return l
}

// socketTaken is a port on the shared proxies that another Gateway owns.
type socketTaken struct {
	Port uint32
	By   key.Name
}

// from returns the PortUnavailable problem for a listener. It hides the port's owner from
// ListenerSets, whose authors may lack permission to see that Gateway.
func (t socketTaken) from(s gateway.Section) condition.Problem {
	by := "Gateway " + t.By.String()
	if s.Set != (key.Name{}) {
		by = "another Gateway"
	}
	return condition.Problemf(gatewayv1.ListenerReasonPortUnavailable, "port %d is already in use by %s; choose a different port", t.Port, by)
}

// sockets returns the sockets of a Gateway port in the given scopes, and any port conflict.
func (u *Units) sockets(c *incremental.Cell, k key.Port, gw ownGateway, in []scope.Scope) (list []socket, taken socketTaken) {
	for _, at := range gw.Places {
		port := at.Bound[k.Port]
		if port == 0 || !slices.Contains(in, at.Scope) {
			continue
		}
		if at.Scope.IsSharedPool() {
			if owner := u.owner.Get(c, claim{port: port}); owner != k.Gateway {
				taken = socketTaken{port, owner}
				continue
			}
		}
		list = append(list, socket{at.Scope, port})
	}
	return list, taken
}

// secure resolves the TLS settings of an HTTPS listener into next, and records problems in l.
func (u *Units) secure(c *incremental.Cell, s gateway.Section, next *chain, l listener, gw ownGateway) {
	var bad condition.Problem
	next.Secrets, bad = u.credentials.Certificates(c, s.Parent(), gw.Certificates[s.ID()])
	if s.Host != hostname.Any {
		next.SNI = []string{s.Host}
	}
	verified := u.credentials.Clients(c, s.Table.Port)
	if bad = bad.And(verified.Refs); !bad.IsZero() {
		l.Refs[s.ID()] = bad
	}
	if !verified.Rejected.IsZero() {
		l.Rejected[s.ID()] = verified.Rejected
	}
	if verified.Wanted {
		next.Clients = envoy.ClientCertificates{Trust: verified.Name, Optional: verified.Optional}
	}
}

// refuse returns a problem if Envoy would reject the filter chain.
func (u *Units) refuse(s gateway.Section, l listener, ch chain, gw ownGateway) condition.Problem {
	if len(ch.Secrets) == 0 {
		ch.SNI, ch.Clients = nil, envoy.ClientCertificates{} // TLS settings cannot be validated without certificates
	}
	if err := u.model(s.Table.Port, l, l.Places[0].Port, []envoy.Chain{u.chain(ch, gw)}, gw).Validate(); err != nil {
		return condition.Problemf(gatewayv1.ListenerReasonUnsupportedValue, "%v", err)
	}
	return condition.Problem{}
}

// chain converts a filter chain to the Envoy model. The caller sets PerHost.
func (u *Units) chain(ch chain, gw ownGateway) envoy.Chain {
	m := envoy.Chain{
		Name: ch.Table.Name, SNI: ch.SNI, AccessLog: u.config.AccessLogPath, Collector: !u.config.Collector.IsZero(), Port: ch.Table.Port.Port,
		TrustedHops: gw.Clients.TrustedHops, Clients: ch.Clients, MinTLS13: gw.Clients.MinTLS13 && len(ch.Secrets) > 0,
	}
	for _, s := range ch.Secrets {
		m.Secrets = append(m.Secrets, s.String())
	}
	return m
}

func (u *Units) model(k key.Port, l listener, port uint32, chains []envoy.Chain, gw ownGateway) envoy.Listener {
	return envoy.Listener{
		Name: k.String(), Address: u.config.Address, Port: port, Chains: chains, Proxied: gw.Clients.Proxied,
		Origin: l.Origin,
	}
}

// validation returns a port's client certificate validation settings, or nil.
func (u *Units) validation(c *incremental.Cell, k key.Port) *gatewayv1.FrontendTLSValidation {
	return u.gateway.Get(c, k.Gateway).Validation(k.Port)
}

// reach returns the scopes in which a filter chain uses the route table.
func (u *Units) reach(c *incremental.Cell, k key.Table) table.Reach {
	l := u.listener.Get(c, k.Port)
	return table.Reach{Live: l.reaches(k), Scopes: l.scopes(), RouteScopes: u.parent.Get(c, k.Gateway).RouteScopes}
}

// computeBound publishes the Envoy listener of a port, if it has a filter chain.
func (u *Units) computeBound(c *incremental.Cell, k key.Port) []resource.Name {
	l, gw := u.listener.Get(c, k), u.gateway.Get(c, k.Gateway)
	if len(l.Chains) == 0 {
		return nil
	}
	var chains []envoy.Chain
	var trust *resource.Resource
	for _, ch := range l.Chains {
		m := u.chain(ch, gw)
		if ch.Clients.Trust != "" {
			trust = u.credentials.Clients(c, k).Trust
		}
		m.PerHost = u.tables.PerHost(c, ch.Table)
		chains = append(chains, m)
	}
	var put []resource.Name
	for _, at := range l.Places {
		r, err := u.model(k, l, at.Port, chains, gw).Resource()
		if err != nil { // not expected: the chains are valid and conflicts are already rejected
			return nil
		}
		put = u.put(c, at.Scope, r, trust) // the names are the same in every scope
	}
	return put
}
