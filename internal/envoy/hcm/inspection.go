package hcm

import (
	accesslogv3 "github.com/envoyproxy/go-control-plane/envoy/config/accesslog/v3"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/internal/envoy/stage"
)

// These formats give the firewall's report on a request.
const (
	firewallResult = "%DYNAMIC_METADATA(" + firewall.Metadata + ":" + firewall.ResultKey + ")%"
	firewallRules  = "%DYNAMIC_METADATA(" + firewall.Metadata + ":" + firewall.RulesKey + ")%"
)

// addInspections logs the firewall's report, and the inspections that failed open. The requests that the firewall
// denies, or would deny, are exempt from sampling.
func (t *telemetry) addInspections() {
	t.add("firewall", "aether.firewall.result", firewallResult)
	t.add("firewall_rules", "aether.firewall.rules", firewallRules)
	t.add("firewall_skipped", "aether.firewall.skipped", stage.Firewall.FailedOpen())
	t.add("processor_skipped", "aether.processor.skipped", stage.Process.FailedOpen())
	t.unsampled = []*accesslogv3.AccessLogFilter{
		hasMetadata(firewall.Metadata, firewall.ResultKey, string(firewall.Denied), false),
		hasMetadata(firewall.Metadata, firewall.ResultKey, string(firewall.Audited), false),
	}
}
