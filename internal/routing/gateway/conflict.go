package gateway

import (
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// markConflicts rejects listeners that are not distinct on their port. Within one object, all
// conflicting listeners are rejected. Between objects, the Gateway wins, then ListenerSets in order.
// Messages do not name the winner, which the loser's author may lack permission to see. A listener
// that is already rejected displaces no other.
func markConflicts(list []Section) {
	taken := claims{ports: map[key.Port]gatewayv1.ProtocolType{}, hosts: make(map[claimed]bool, len(list))}
	for from := 0; from < len(list); {
		to := from + 1
		for to < len(list) && list[to].Set == list[from].Set {
			to++
		}
		for i := from; i < to; i++ {
			taken.check(&list[i])
		}
		markOwnConflicts(list[from:to])
		for i := from; i < to; i++ {
			taken.add(list[i])
		}
		from = to
	}
	markOverlaps(list)
	markOverLimit(list)
}

// family returns the same value for the protocols that can share a port.
func (s Section) family() gatewayv1.ProtocolType {
	if s.UsesSNI() {
		return gatewayv1.TLSProtocolType
	}
	return s.Protocol
}

// markOwnConflicts marks conflicts among the listeners of one object.
func markOwnConflicts(list []Section) {
	if len(list) < 2 {
		return
	}
	ports := map[key.Port][]Section{}
	for _, s := range list {
		if s.Accepted() {
			ports[s.Table.Port] = append(ports[s.Table.Port], s)
		}
	}
	for i := range list {
		s := &list[i]
		if !s.Accepted() {
			continue
		}
		var others, alike []string
		for _, o := range ports[s.Table.Port] {
			switch {
			case o.family() != s.family():
				others = append(others, o.Name)
			case o.Host == s.Host && o.Name != s.Name:
				alike = append(alike, o.Name)
			}
		}
		if len(others) > 0 {
			s.conflict(gatewayv1.ListenerReasonProtocolConflict, "the port is also used with a different protocol by listener "+strings.Join(others, ", "))
		} else if len(alike) > 0 {
			reason, fields := s.duplicate()
			s.conflict(reason, "the same "+fields+" are also used by listener "+strings.Join(alike, ", "))
		}
	}
}

// duplicate returns the reason for a listener that is not distinct from another of its family, and names
// the fields that they have in common.
func (s Section) duplicate() (reason gatewayv1.ListenerConditionReason, fields string) {
	if s.Layer4() && !s.UsesSNI() { // GEP-2644 and GEP-2645 prescribe the reason
		return gatewayv1.ListenerReasonProtocolConflict, "port and protocol"
	}
	return gatewayv1.ListenerReasonHostnameConflict, "port and hostname"
}

func (s *Section) conflict(reason gatewayv1.ListenerConditionReason, message string) {
	s.Rejected, s.Conflict = condition.Problemf(reason, "%s", message), true
}

// claimed is a hostname on a bound port.
type claimed struct {
	port key.Port
	host string
}

// claims holds the ports and hostnames taken by objects of higher precedence.
type claims struct {
	ports map[key.Port]gatewayv1.ProtocolType // the family of the port's listeners
	hosts map[claimed]bool
}

// check rejects a ListenerSet's listener if it conflicts with an earlier claim. An unsupported
// protocol on a claimed port counts as a protocol conflict.
func (c claims) check(s *Section) {
	family, exists := c.ports[s.Table.Port]
	unsupported := s.Rejected.Reason == string(gatewayv1.ListenerReasonUnsupportedProtocol)
	switch {
	case !exists || !s.Accepted() && !unsupported || s.Set == key.Name{}:
	case unsupported || family != s.family():
		s.conflict(gatewayv1.ListenerReasonProtocolConflict, "the port is already used with a different protocol by the Gateway or another ListenerSet")
	case c.hosts[claimed{s.Table.Port, s.Host}]:
		reason, fields := s.duplicate()
		s.conflict(reason, "the same "+fields+" are already used by the Gateway or another ListenerSet")
	}
}

func (c claims) add(s Section) {
	if s.Accepted() {
		c.ports[s.Table.Port] = s.family()
		c.hosts[claimed{s.Table.Port, s.Host}] = true
	}
}

// maxNamed limits the number of listeners named in one message.
const maxNamed = 8

// markOverlaps records overlapping hostnames among the accepted HTTPS listeners of each port. Every
// overlap involves a wildcard.
func markOverlaps(list []Section) {
	wildcards := make([][]int, len(list)) // the wildcard listeners that overlap with each listener
	eachCovered(list, func(w, i int) {
		if !list[i].Secure {
			return
		}
		wildcards[i] = append(wildcards[i], w)
		if hostname.IsWildcard(list[i].Host) {
			wildcards[w] = append(wildcards[w], i)
		}
	})
	with := make([][]int, len(list))
	for i, overlapping := range wildcards {
		slices.Sort(overlapping)
		for _, w := range overlapping {
			with[i] = append(with[i], w)
			if !hostname.IsWildcard(list[i].Host) {
				with[w] = append(with[w], i)
			}
		}
	}
	for i, others := range with {
		list[i].Overlap = named(list, list[i].Set, others)
	}
}

// eachCovered calls visit with the indexes of each accepted HTTPS listener with a wildcard, and of each other accepted
// HTTPS or TLS listener on its port whose hostname it covers.
func eachCovered(list []Section, visit func(wildcard, covered int)) {
	wildcards := map[claimed]int{}
	for i := range list {
		if s := &list[i]; s.Secure && s.Accepted() && hostname.IsWildcard(s.Host) {
			wildcards[claimed{s.Table.Port, s.Host}] = i
		}
	}
	for i := range list {
		s := &list[i]
		if !s.UsesSNI() || !s.Accepted() {
			continue
		}
		for _, pattern := range hostname.Patterns(s.Host)[1:] {
			if w, exists := wildcards[claimed{s.Table.Port, pattern}]; exists {
				visit(w, i)
			}
		}
	}
}

// named describes listeners for a status message. Listeners of other objects are only counted.
func named(list []Section, by key.Name, which []int) []string {
	var out []string
	foreign := 0
	for _, i := range which {
		switch {
		case list[i].Set != by:
			foreign++
		case len(out) < maxNamed:
			out = append(out, "listener "+list[i].Name)
		case len(out) == maxNamed:
			out = append(out, "more")
		}
	}
	if foreign == 1 {
		out = append(out, "a listener of another object")
	} else if foreign > 1 {
		out = append(out, fmt.Sprintf("%d listeners of other objects", foreign))
	}
	return out
}
