package capture

import (
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// The functions in this file act on the network namespace of the calling thread. They manage the equivalent of:
//
//	ip route add local default dev lo table 6888
//	ip rule add priority 50 fwmark 0x1ae8 lookup 6888

// returnPriority precedes the priorities that VPN clients usually choose. It leaves room for rules without a
// priority, which Linux puts before all others, and which would change their order at 0.
const returnPriority = 50

func returnRoute(family int) *netlink.Route {
	all := &net.IPNet{IP: net.IPv6zero, Mask: net.CIDRMask(0, 128)}
	if family == unix.AF_INET {
		all = &net.IPNet{IP: net.IPv4zero, Mask: net.CIDRMask(0, 32)}
	}
	return &netlink.Route{Dst: all, Type: unix.RTN_LOCAL, Scope: netlink.SCOPE_HOST, LinkIndex: loopbackIndex, Table: returnMark}
}

func returnRule(family, priority int) *netlink.Rule {
	r := netlink.NewRule()
	r.Family, r.Priority, r.Mark, r.Table = family, priority, returnMark, returnMark
	return r
}

func isReturnRule(r netlink.Rule) bool { return r.Mark == returnMark && r.Table == returnMark }

// addReturnRoute adds what is missing, and moves the rule before those that the application has added.
func addReturnRoute(family int) error {
	if err := netlink.RouteAdd(returnRoute(family)); err != nil && !errors.Is(err, unix.EEXIST) {
		return fmt.Errorf("add the route for replies to Envoy: %w", err)
	}
	rules, err := netlink.RuleList(family)
	if err != nil {
		return fmt.Errorf("list the routing rules: %w", err)
	}
	priority := returnPriority
	for _, r := range rules {
		if r.Priority > 0 && !isReturnRule(r) { // nothing can precede priority 0
			priority = min(priority, r.Priority-1)
		}
	}
	if slices.ContainsFunc(rules, func(r netlink.Rule) bool { return isReturnRule(r) && r.Priority <= priority }) {
		return nil
	}
	if err := netlink.RuleAdd(returnRule(family, priority)); err != nil {
		return fmt.Errorf("add the routing rule for replies to Envoy: %w", err)
	}
	return deleteReturnRules(family, rules)
}

func deleteReturnRules(family int, rules []netlink.Rule) error {
	for _, r := range rules {
		if !isReturnRule(r) {
			continue
		}
		if err := netlink.RuleDel(returnRule(family, r.Priority)); err != nil {
			return fmt.Errorf("delete the routing rule for replies to Envoy: %w", err)
		}
	}
	return nil
}

// deleteReturnRoute can be repeated.
func deleteReturnRoute(family int) error {
	rules, err := netlink.RuleList(family)
	if errors.Is(err, unix.EAFNOSUPPORT) {
		return nil
	}
	if err == nil {
		err = deleteReturnRules(family, rules)
	}
	if err != nil {
		return err
	}
	if err := netlink.RouteDel(returnRoute(family)); err != nil && !errors.Is(err, unix.ESRCH) && !errors.Is(err, unix.EOPNOTSUPP) {
		return fmt.Errorf("delete the route for replies to Envoy: %w", err)
	}
	return nil
}
