package envoygateway

import (
	"strings"
	"testing"
)

func TestPodSelectors(t *testing.T) {
	const (
		own     = "labelSelector:{matchLabels:{gateway.networking.k8s.io/gateway-name:web-aether}}"
		proxies = "labelSelector: {matchLabels: {app.kubernetes.io/component: proxy}}"
		owner   = "labelSelector: {matchLabels: {" + ownerNameLabel + ": web}}"
	)
	spread := func(rule string) string {
		return "topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule, " + rule + "}]"
	}
	required := func(kind, rule string) string {
		return "affinity: {" + kind + ": {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, " + rule + "}]}}"
	}
	for name, c := range map[string]struct {
		pod, want     string
		merged, warns bool
	}{
		"all proxies":        {pod: spread(proxies), want: own, warns: true},
		"matchLabelKeys":     {pod: spread(proxies + ", matchLabelKeys: [" + ownerNameLabel + ", pod-template-hash]"), want: own + ",matchLabelKeys:[pod-template-hash]"},
		"a reserved label":   {pod: "labels: {app.kubernetes.io/part-of: edge}, " + spread("labelSelector: {matchLabels: {app.kubernetes.io/part-of: edge}}"), want: own, warns: true},
		"a label that stays": {pod: "labels: {app: envoy}, " + spread("labelSelector: {matchLabels: {app: envoy}}"), want: "matchLabels:{app:envoy}"},
		"merged Gateways":    {pod: spread("labelSelector: {matchLabels: {" + ownerClassLabel + ": eg}}"), merged: true, want: own},
		"affinity":           {pod: required("podAffinity", owner), want: own},
		"a namespace":        {pod: required("podAntiAffinity", owner+", namespaces: [envoy-gateway-system]"), want: own + ",topologyKey:zone}"},
		"another workload":   {pod: required("podAntiAffinity", "labelSelector: {matchLabels: {app.kubernetes.io/name: envoy-gateway}}"), want: "name:envoy-gateway}"},
		"another Gateway":    {pod: required("podAntiAffinity", strings.Replace(owner, "web", "other", 1)), want: ownerNameLabel + ":other", warns: true},
		"mismatchLabelKeys":  {pod: required("podAntiAffinity", proxies+", mismatchLabelKeys: ["+ownerNameLabel+"]"), want: "component:proxy", warns: true},
		"a preference": {
			pod: "affinity: {podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: zone, " +
				"labelSelector: {matchExpressions: [{key: " + ownerNameLabel + ", operator: In, values: [web]}]}}}]}}",
			want: own,
		},
	} {
		t.Run(name, func(t *testing.T) {
			spec := "provider: {kubernetes: {envoyDeployment: {pod: {" + c.pod + "}}}}"
			if c.merged {
				spec += ", mergeGateways: true"
			}
			got := convert(t, web+proxyWith(spec))
			if !strings.Contains(got, c.want) || strings.Contains(got, "the rule for") != c.warns || strings.Contains(got, "error: ") {
				t.Errorf("want %s and warns=%t in:\n%s", c.want, c.warns, got)
			}
		})
	}
}
