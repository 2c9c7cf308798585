package mesh

import "net/netip"

// Sets lists the destinations of the connections that pods capture. If an address is in several lists, the
// first applies. The JSON names are those of the agent's inspection API.
type Sets struct {
	Refused []netip.AddrPort `json:"refused,omitempty"` // Service ports without endpoints
	HTTP    []netip.AddrPort `json:"http"`
	// Observed lists the ports of TCP that are HTTP for the pods of namespaces with telemetry.
	Observed      []netip.AddrPort `json:"observed,omitempty"`
	TCP           []netip.AddrPort `json:"tcp"`
	Pods          []netip.Addr     `json:"pods"`
	LoadBalancers []netip.AddrPort `json:"loadBalancers,omitempty"`
	// NodePorts are captured at all Nodes. Their address is the unspecified one of their IP family.
	NodePorts []netip.AddrPort `json:"nodePorts,omitempty"`
	Nodes     []netip.Addr     `json:"nodes,omitempty"`
	// Cluster lists the addresses that EgressPolicies do not apply to. It is empty unless a pod of the node has one.
	Cluster []netip.Addr `json:"cluster,omitempty"`
	// ClusterPods extends Cluster for the pods with allowClusterPods.
	ClusterPods []netip.Addr `json:"clusterPods,omitempty"`
}
