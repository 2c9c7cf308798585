package configv1_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
)

func params(t *testing.T, spec string) *configv1.GatewayParametersSpec {
	t.Helper()
	if spec == "" {
		return nil
	}
	out := &configv1.GatewayParametersSpec{}
	if err := yaml.UnmarshalStrict([]byte(spec), out); err != nil {
		t.Fatal(err)
	}
	return out
}

func TestEffectiveGatewayParameters(t *testing.T) {
	const defaults = `
mode: Shared
service: {type: LoadBalancer, externalTrafficPolicy: Cluster, loadBalancerClass: "", allocateLoadBalancerNodePorts: true}
dedicated: {replicas: 2, podTemplate: {}}
clients:
  trustedHops: 0
  proxyProtocol: {mode: "Off", useDestinationPort: false}
  allowAnyUpgrade: false
  connectionLimit: 0
  tls: {minVersion: "1.2", maxVersion: "1.3"}
  mergeSlashes: false
  onInvalidMessage: TerminateConnection
  headersWithUnderscores: Drop
  maxHeadersKiB: 60
  idleTimeoutSeconds: 3600
  streamIdleTimeoutSeconds: 300
  udpIdleTimeoutSeconds: 30
  tcpKeepalive: {idleSeconds: 0, intervalSeconds: 10, probes: 3}
  http2: {streamWindowKiB: 1024, connectionWindowKiB: 16384}
  http3: {enabled: false}
backends:
  connectTimeoutMilliseconds: 1500
  tcpKeepalive: {idleSeconds: 60, intervalSeconds: 10, probes: 3}
  receiveBufferKiB: 0
  requestBufferKiB: 1024
  retryBufferKiB: 1024
  allowExternalNames: false
  allowUnverifiedTLS: false
  allowStreamedProcessing: false
  outlierDetection: {enabled: true}
  http2: {streamWindowKiB: 1024, connectionWindowKiB: 131072}
drainSeconds: 600
routeScopes: Auto
`
	for name, tc := range map[string]struct{ class, gateway, want string }{
		"no parameters yield the defaults": {"", "", "{}"},
		"unset Gateway fields come from the GatewayClass": {
			"{mode: Dedicated, drainSeconds: 30, service: {type: ClusterIP}}",
			"{routeScopes: PerHost, service: {annotations: {a: b}}}",
			"{mode: Dedicated, drainSeconds: 30, routeScopes: PerHost, service: {type: ClusterIP, annotations: {a: b}}}",
		},
		"an explicit zero on the Gateway overrides the GatewayClass": {
			"{drainSeconds: 30, clients: {trustedHops: 2, proxyProtocol: {mode: Accept, trustedCIDRs: [10.0.0.0/8]}}}",
			`{drainSeconds: 0, clients: {trustedHops: 0, proxyProtocol: {mode: "Off"}}}`,
			`{drainSeconds: 0, clients: {trustedHops: 0, proxyProtocol: {mode: "Off", trustedCIDRs: [10.0.0.0/8]}}}`,
		},
		"trusted proxies are replaced as a whole, and logged headers by list": {
			"{clients: {trustedProxies: {cidrs: [10.0.0.0/8], addressHeader: a}}, accessLogs: {requestHeaders: [a], responseHeaders: [b]}}",
			"{clients: {trustedProxies: {cidrs: []}}, accessLogs: {requestHeaders: [c]}}",
			"{clients: {trustedProxies: {cidrs: []}}, accessLogs: {requestHeaders: [c], responseHeaders: [b]}}",
		},
		"a trusted proxy keeps its connection after a malformed request": {
			"{clients: {trustedHops: 1}}", "", "{clients: {trustedHops: 1, onInvalidMessage: TerminateStream}}",
		},
		"backend settings merge by field": {
			"{backends: {idleTimeoutSeconds: 30, tcpKeepalive: {probes: 5}}}", "{backends: {idleTimeoutSeconds: 0, tcpKeepalive: {idleSeconds: 20}}}",
			"{backends: {idleTimeoutSeconds: 0, tcpKeepalive: {idleSeconds: 20, intervalSeconds: 10, probes: 5}}}",
		},
		"a Gateway can allow external names": {"", "{backends: {allowExternalNames: true}}", "{backends: {allowExternalNames: true}}"},
		"a GatewayClass can forbid them":     {"{backends: {allowExternalNames: false, allowUnverifiedTLS: false}}", "{backends: {allowExternalNames: true, allowUnverifiedTLS: true}}", "{}"},
		"and streamed processing":            {"{backends: {allowStreamedProcessing: false}}", "{backends: {allowStreamedProcessing: true}}", "{}"},
		"maps are replaced, even by an empty map": {
			"{service: {annotations: {a: b}}, dedicated: {podTemplate: {labels: {a: b}}}}",
			"{service: {annotations: {c: d}}, dedicated: {podTemplate: {labels: {}}}}",
			"{service: {annotations: {c: d}}, dedicated: {podTemplate: {labels: {}}}}",
		},
		"the Gateway's replicas replace the GatewayClass's autoscaling": {
			"{dedicated: {autoscaling: {maxReplicas: 5}}}", "{dedicated: {replicas: 1}}", "{dedicated: {replicas: 1}}",
		},
		"the Gateway's autoscaling replaces the GatewayClass's replicas": {
			"{dedicated: {replicas: 3}}", "{dedicated: {autoscaling: {}}}",
			"{dedicated: {replicas: null, autoscaling: {minReplicas: 2, maxReplicas: 10, targetCPUUtilizationPercentage: 70}}}",
		},
		"autoscaling merges by field": {
			"{dedicated: {autoscaling: {minReplicas: 3, maxReplicas: 5}}}", "{dedicated: {autoscaling: {maxReplicas: 7}}}",
			"{dedicated: {replicas: null, autoscaling: {minReplicas: 3, maxReplicas: 7, targetCPUUtilizationPercentage: 70}}}",
		},
	} {
		t.Run(name, func(t *testing.T) {
			want := params(t, defaults)
			if err := yaml.UnmarshalStrict([]byte(tc.want), want); err != nil { // overlays the defaults
				t.Fatal(err)
			}
			got := configv1.EffectiveGatewayParameters(params(t, tc.class), params(t, tc.gateway))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestEffectiveGatewayParametersReturnsDeepCopy(t *testing.T) {
	class := params(t, "{service: {annotations: {a: b}}, clients: {proxyProtocol: {trustedCIDRs: [10.0.0.0/8]}}}")
	got := configv1.EffectiveGatewayParameters(class, nil)
	got.Service.Annotations["a"] = "changed"
	got.Clients.ProxyProtocol.TrustedCIDRs[0] = "changed"
	if class.Service.Annotations["a"] != "b" || class.Clients.ProxyProtocol.TrustedCIDRs[0] != "10.0.0.0/8" {
		t.Error("changing the result changed the argument")
	}
}

func TestOneBackendWindowKeepsTheSmallDefaultOfTheOther(t *testing.T) {
	for want, set := range map[[2]int32]configv1.HTTP2Windows{
		{512, 16384}: {StreamWindowKiB: new(int32(512))},
		{128, 1024}:  {ConnectionWindowKiB: new(int32(1024))},
	} {
		spec := &configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{HTTP2: &set}}
		w := configv1.EffectiveGatewayParameters(spec, nil).Backends.HTTP2
		if got := [2]int32{*w.StreamWindowKiB, *w.ConnectionWindowKiB}; got != want {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}
