package capture

import (
	"slices"

	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// The comments that identify mode.allPods and mode.outsideServices.
const allPodsComment, outsideServicesComment = "to all pods", "to the cluster except outside Services"

// clusterRules accept the connections that stay inside the cluster.
func clusterRules(want content) []rule {
	ipv4, ipv6 := family(unix.NFPROTO_IPV4), family(unix.NFPROTO_IPV6)
	cluster4, cluster6 := in(setCluster4, ipv4Destination()), in(setCluster6, ipv6Destination())
	if want.shared {
		cluster4, cluster6 = want.lookup.match(setCluster4), want.lookup.match(setCluster6)
	}
	comment := "to the cluster"
	if want.outsideServices {
		comment = outsideServicesComment
		cluster4 = append(cluster4, notIn(setOutsideServices4, ipv4Destination(), destinationPort(secondWord))...)
		cluster6 = append(cluster6, notIn(setOutsideServices6, ipv6Destination(), destinationPort(fifthWord))...)
	}
	rules := []rule{newRule(comment, ipv4, syn(), cluster4, accept()), newRule(comment+" over IPv6", ipv6, syn(), cluster6, accept())}
	if !want.allPods {
		return rules
	}
	return append(rules,
		newRule(allPodsComment, ipv4, syn(), want.lookup.match(setClusterPods4), accept()),
		newRule(allPodsComment+" over IPv6", ipv6, syn(), want.lookup.match(setClusterPods6), accept()))
}

func notIn(id setID, loads ...expr.Any) []expr.Any {
	s := id.set()
	return append(slices.Clone(loads), &expr.Lookup{SourceRegister: firstWord, SetName: s.Name, SetID: s.ID, Invert: true})
}

// isOptional reports whether a table gets a set only once its rules need it.
func (id setID) isOptional() bool { return id == setOutsideServices4 || id == setOutsideServices6 }

// newSets returns the optional sets that a change of mode needs. Adding a set that exists has no effect.
func newSets(have, want mode) []setID {
	if have.outsideServices || !want.outsideServices {
		return nil
	}
	return []setID{setOutsideServices4, setOutsideServices6}
}
