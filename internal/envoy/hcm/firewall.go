package hcm

import (
	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"

	"aether.io/aether/internal/envoy/firewall"
)

// These formats give the firewall's report on a request.
const (
	firewallResult = "%DYNAMIC_METADATA(" + firewall.Metadata + ":" + firewall.ResultKey + ")%"
	firewallRules  = "%DYNAMIC_METADATA(" + firewall.Metadata + ":" + firewall.RulesKey + ")%"
)

// addFirewall logs the firewall's report. The requests that it denies, or would deny, are exempt from sampling.
func (t *telemetry) addFirewall() {
	t.add("firewall", "aether.firewall.result", firewallResult)
	t.add("firewall_rules", "aether.firewall.rules", firewallRules)
	t.unsampled = []*accesslogv3.AccessLogFilter{
		hasMetadata(firewall.Metadata, firewall.ResultKey, string(firewall.Denied), false),
		hasMetadata(firewall.Metadata, firewall.ResultKey, string(firewall.Audited), false),
	}
}
