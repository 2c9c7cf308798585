package network

import (
	"bytes"
	"context"
	"os/exec"
)

// Docker sets the policy of the host's FORWARD chain to DROP. With the module br_netfilter, that chain also sees the
// packets between two nodes, so the bridge needs a rule there.

func firewalls() []string { return []string{"iptables", "ip6tables"} }

func bridgeRule(verb string) []string {
	return []string{"--wait", verb, "FORWARD", "--in-interface", Bridge, "--out-interface", Bridge, "--jump", "ACCEPT"}
}

// allowBridge adds the rule, but only on a host that needs it.
func allowBridge(ctx context.Context) error {
	for _, program := range firewalls() {
		rules, _ := exec.CommandContext(ctx, program, "--wait", "--list-rules", "FORWARD").Output() // may not be installed
		if !bytes.Contains(rules, []byte("-P FORWARD DROP")) || bytes.Contains(rules, []byte("-o "+Bridge+" -j ACCEPT")) {
			continue
		}
		if err := run(ctx, program, bridgeRule("--insert")...); err != nil {
			return err
		}
	}
	return nil
}

func removeBridgeRule(ctx context.Context) {
	for _, program := range firewalls() {
		_ = run(ctx, program, bridgeRule("--delete")...) // may not exist
	}
}
