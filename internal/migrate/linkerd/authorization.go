package linkerd

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

const (
	group = "policy.linkerd.io"

	kindServer         object.Kind = "Server"
	kindServiceAccount object.Kind = "ServiceAccount"
	kindMeshTLS        object.Kind = "MeshTLSAuthentication"
	kindNetwork        object.Kind = "NetworkAuthentication"
)

// grant allows some clients to call a Server, or one of its routes. An authorization never denies, so the parts that
// cannot be converted are left out.
type grant struct {
	*migrate.Subject
	clients
	route *route // A nil route stands for all.
}

func (c *converter) readAuthorizations() {
	for _, s := range c.Subjects(kindMeshTLS) {
		c.authentications[referenceTo(group, s)] = c.readMeshTLS(s)
	}
	for _, s := range c.Subjects(kindNetwork) {
		c.authentications[referenceTo(group, s)] = c.readNetworks(s)
	}
	for _, s := range c.Subjects("ServerAuthorization") {
		c.readServerAuthorization(s)
	}
	for _, s := range c.Subjects("AuthorizationPolicy") {
		c.readAuthorizationPolicy(s)
	}
}

type serverAuthorizationSpec struct {
	Server struct {
		Name     string                `json:"name"`
		Selector *metav1.LabelSelector `json:"selector"`
	} `json:"server"`
	Client struct {
		Networks        []network `json:"networks"`
		Unauthenticated bool      `json:"unauthenticated"`
		MeshTLS         struct {
			UnauthenticatedTLS bool        `json:"unauthenticatedTLS"`
			Identities         []string    `json:"identities"`
			ServiceAccounts    []reference `json:"serviceAccounts"`
		} `json:"meshTLS"`
	} `json:"client"`
}

func (c *converter) readServerAuthorization(s *migrate.Subject) {
	var spec serverAuthorizationSpec
	if !s.Decode(&spec) {
		return
	}
	selector, err := metav1.LabelSelectorAsSelector(spec.Server.Selector)
	if err != nil {
		s.Unsupported("spec.server.selector", "%v", err)
		return
	}
	allowed, tls := c.clientsOf(clusterClients), spec.Client.MeshTLS
	if len(spec.Client.Networks) > 0 {
		allowed = c.fromNetworks(s, "spec.client.networks", spec.Client.Networks)
	}
	switch {
	case spec.Client.Unauthenticated:
	case tls.UnauthenticatedTLS:
		s.Differs("spec.client.meshTLS.unauthenticatedTLS", "callers need an identity")
		allowed = withIdentities(s, allowed, allIdentities())
	default:
		identities := c.fromIdentities(s, "spec.client.meshTLS.identities", tls.Identities)
		for _, ref := range tls.ServiceAccounts {
			identities = append(identities, ref.serviceAccount(s.Key.Namespace))
		}
		allowed = withIdentities(s, allowed, identities)
	}
	c.attach(grant{Subject: s, clients: allowed}, "spec.server", func(to *server) bool {
		return to.Key.Name == spec.Server.Name || spec.Server.Name == "" && selector.Matches(labels.Set(to.Meta.Labels))
	})
}

// withIdentities returns the callers from some networks that also have one of the identities.
func withIdentities(s *migrate.Subject, from clients, identities []configv1.AccessSource) clients {
	if from.meshed == nil {
		s.Unsupported("spec", "allows no caller, because a rule cannot require both an identity and an address; check the address with a NetworkPolicy")
		return clients{}
	}
	return clients{meshed: identities}
}

func (c *converter) readAuthorizationPolicy(s *migrate.Subject) {
	var spec struct {
		TargetRef reference   `json:"targetRef"`
		Required  []reference `json:"requiredAuthenticationRefs"`
	}
	if !s.Decode(&spec) {
		return
	}
	g, target := grant{Subject: s, clients: c.required(s, spec.Required)}, spec.TargetRef
	g.route = c.routes[reference{target.Group, target.Kind, s.Key.Namespace, target.Name}.folded()]
	c.attach(g, "spec.targetRef", func(to *server) bool {
		named := target.is(group, kindServer) && target.Name == to.Key.Name
		return named || target.isCore(object.Namespace) && target.Name == s.Key.Namespace || slices.Contains(to.routes, g.route)
	})
}

// required returns the callers that pass all authentications. Linkerd accepts one for identities, and one for networks.
func (c *converter) required(s *migrate.Subject, refs []reference) clients {
	const field = "spec.requiredAuthenticationRefs"
	var identities, addresses []clients
	for i, ref := range refs {
		ref.Namespace = cmp.Or(ref.Namespace, s.Key.Namespace)
		found, exists := c.authentications[ref.folded()]
		switch {
		case ref.isCore(kindServiceAccount):
			identities = append(identities, clients{meshed: []configv1.AccessSource{ref.serviceAccount(s.Key.Namespace)}})
		case !exists:
			s.Unsupported(fmt.Sprintf("%s[%d]", field, i), "allows no caller, because the input has no %s %s in the group %q", ref.Kind, ref.Name, ref.Group)
			return clients{}
		case ref.is(group, kindMeshTLS):
			identities = append(identities, found)
		default:
			addresses = append(addresses, found)
		}
	}
	if refs == nil || len(identities) > 1 || len(addresses) > 1 {
		s.Unsupported(field, "allows no caller, because Linkerd requires a list with at most one entry for identities and one for networks")
		return clients{}
	}
	addresses = append(addresses, c.clientsOf(allClients))
	if len(identities) == 0 {
		return addresses[0]
	}
	return withIdentities(s, addresses[0], identities[0].meshed)
}

// attach adds a grant to the selected Servers of its namespace.
func (c *converter) attach(g grant, field string, selects func(*server) bool) {
	found := false
	for _, to := range c.servers {
		if to.Key.Namespace == g.Key.Namespace && selects(to) {
			to.grants = append(to.grants, g)
			found = true
		}
	}
	switch {
	case found:
	case c.Config.Analysis.Complete || c.Config.Analysis.Live:
		g.Info(field, "selects no Server, so it has no effect")
	default:
		g.Fallback(migrate.DenyCalls(g.Key.Namespace, configv1.PodSelector{}))
		g.Close(field, "the protected pods are unknown; add the Server and its routes to the input, or pass --complete")
	}
}
