package server

import (
	"fmt"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
)

// Gateways looks up the dedicated Gateways that this controller manages.
type Gateways interface {
	// Dedicated returns the GatewayClass name of a dedicated Gateway, or false if there is no such
	// Gateway.
	Dedicated(namespace, name string) (class string, ok bool)
}

// Rule is an Authorizer that allows one identity per scope. The shared pool requires the release's
// shared proxy ServiceAccount. A dedicated Gateway requires the ServiceAccount {gateway}-{class} in
// its namespace. The Mesh scope requires the agents' ServiceAccount, and a Node scope also requires
// that the agent runs on that node. The Trust scope requires the registrar's ServiceAccount.
type Rule struct {
	TrustDomain      svid.TrustDomain
	ReleaseNamespace string
	Gateways         Gateways // nil if there are no dedicated Gateways
	Mesh             bool     // the service mesh is enabled
}

// Authorize implements Authorizer.
func (r Rule) Authorize(p fleet.Peer, s scope.Scope) error {
	want, err := r.required(s)
	if err != nil {
		return err
	}
	if p.Identity == "" || p.Identity != want.String() {
		return fmt.Errorf("scope %s requires identity %s", s, want)
	}
	if node, ok := s.NodeName(); ok && node != p.Node {
		return fmt.Errorf("scope %s requires an agent on that node, but the SVID names node %q", s, p.Node)
	}
	return nil
}

func (r Rule) required(s scope.Scope) (svid.ID, error) {
	_, node := s.NodeName()
	switch agent := node || s == scope.Mesh(); {
	case s.IsSharedPool():
		return svid.ForServiceAccount(r.TrustDomain, r.ReleaseNamespace, svid.SharedProxyAccount)
	case s == scope.Registry():
		return svid.ID{}, fmt.Errorf("scope %s is served by the registrar, not the controller", s)
	case (agent || s == scope.Trust()) && !r.Mesh:
		return svid.ID{}, fmt.Errorf("scope %s requires --mesh-enabled on the controller", s)
	case s == scope.Trust():
		return svid.ForServiceAccount(r.TrustDomain, r.ReleaseNamespace, svid.RegistrarAccount)
	case agent:
		return svid.ForServiceAccount(r.TrustDomain, r.ReleaseNamespace, svid.AgentAccount)
	}
	namespace, name, ok := s.GatewayName()
	if !ok {
		return svid.ID{}, scope.ErrInvalid
	}
	class, ok := "", false
	if r.Gateways != nil {
		class, ok = r.Gateways.Dedicated(namespace, name)
	}
	if !ok {
		return svid.ID{}, fmt.Errorf("%s is not a dedicated Gateway managed by this controller", s)
	}
	account, err := svid.DedicatedAccount(name, class)
	if err != nil {
		return svid.ID{}, err
	}
	// A Gateway cannot have proxies if its {gateway}-{class} name collides with a reserved
	// ServiceAccount.
	reserved := account == svid.SharedProxyAccount || account == svid.ControllerAccount || r.Mesh && svid.IsMeshAccount(account)
	if namespace == r.ReleaseNamespace && reserved {
		return svid.ID{}, fmt.Errorf("%s would use the reserved ServiceAccount %s; rename the Gateway", s, account)
	}
	return svid.ForServiceAccount(r.TrustDomain, namespace, account)
}
