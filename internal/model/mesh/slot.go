package mesh

// Slot selects the ports on which an Envoy listens inside pods. Each agent on a node has its own slot, so
// that several Envoys can serve a pod during an upgrade (ADR 0056). The pod's rules select the slot that
// receives new connections. Peers always dial InboundPort.
type Slot uint8

// Slots is the number of slots: one for the current agent, and two for its successor or for
// predecessors that are still draining.
const Slots Slot = 3

// Port returns the slot's counterpart of a port of slot 0, such as HTTPPort.
func (s Slot) Port(base uint16) uint16 { return base + 10*uint16(s) }

// Ports returns the ports of the slot, sorted.
func (s Slot) Ports() []uint16 {
	return []uint16{s.Port(HTTPPort), s.Port(TCPPort), s.Port(PodPort), s.Port(NodePort), s.Port(InboundPort)}
}

// EgressPorts returns the further ports of the slot in a pod that an EgressPolicy selects, sorted.
func (s Slot) EgressPorts() []uint16 { return []uint16{s.Port(EgressWebPort), s.Port(EgressPort)} }

// EgressPorts returns those ports for all slots, sorted.
func EgressPorts() []uint16 {
	var ports []uint16
	for s := range Slots {
		ports = append(ports, s.EgressPorts()...)
	}
	return ports
}

// ReservedPorts returns the ports of all slots, sorted.
func ReservedPorts() []uint16 {
	var ports []uint16
	for s := range Slots {
		ports = append(ports, s.Ports()...)
	}
	return ports
}
