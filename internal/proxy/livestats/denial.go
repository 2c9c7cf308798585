package livestats

import (
	"strconv"

	dto "github.com/prometheus/client_model/go"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
)

// accessDenials returns the denials in a metric of AccessPolicies, and reports whether the family is one. The permanent
// metrics have a port only for requests, so the connections come from their copies among the live metrics.
func accessDenials(f *dto.MetricFamily) (list []inspect.Series, is bool) {
	var audited bool
	switch f.GetName() {
	case family(hcm.AccessStatsPrefix, hcm.DeniedTotal), family(hcm.LivePrefix, hcm.DeniedTotal):
	case family(hcm.AccessStatsPrefix, hcm.AuditedTotal), family(hcm.LivePrefix, hcm.AuditedTotal):
		audited = true
	default:
		return nil, false
	}
	for _, m := range f.GetMetric() {
		t, id := parseTags(f.GetName(), m)
		port, err := strconv.ParseUint(t[hcm.TagDestinationPort], 10, 16)
		if count := uint64(m.GetCounter().GetValue()); err == nil && count > 0 {
			list = append(list, inspect.Series{ID: id, Audited: audited, Count: count, Flow: inspect.Flow{
				Client: ServiceAccount(t[hcm.TagSource]), Peer: ServiceAccount(t[hcm.TagDestination]), Port: uint16(port), TCP: t[hcm.TagProtocol] == "tcp",
			}})
		}
	}
	return list, true
}

func family(prefix, name string) string { return "envoy_" + prefix + "_" + name }

// egressDenial returns the denials in a series, if it counts calls that an EgressPolicy denies.
func egressDenial(s inspect.Series, t tags) (denial inspect.Series, is bool) {
	route := t[hcm.TagRoute]
	denial = inspect.Series{ID: s.ID, Flow: s.Flow, Audited: route == hcm.AuditedRoute, Count: s.Count}
	return denial, s.Host != "" && s.Count > 0 && (route == hcm.Denied || denial.Audited)
}
