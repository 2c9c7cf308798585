//go:build cluster

package kube

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/cluster/build"
)

// releaseCRDs returns the CRDs of a release as an API server lists them.
func releaseCRDs(t *testing.T, release, channel string) (list []any) {
	t.Helper()
	files, err := build.GatewayAPI(t.Context(), release, channel)
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		def := &apiextensionsv1.CustomResourceDefinition{}
		if err := yaml.Unmarshal(text, def); err != nil {
			t.Fatal(err)
		}
		def.Status = establishedCRD(kind{}, "").Status
		list = append(list, def)
	}
	return list
}

func TestEverySupportedReleaseIsHealthyAndListsItsFeatures(t *testing.T) {
	var all []string
	for _, f := range routing.SupportedFeatures() {
		all = append(all, string(f.Name))
	}
	recent := []string{"HTTPRoute303RedirectStatusCode", "HTTPRoute307RedirectStatusCode", "HTTPRoute308RedirectStatusCode", "ListenerSet"}
	tls := []string{"GatewayBackendClientCertificate", "GatewayFrontendClientCertificateValidation", "GatewayFrontendClientCertificateValidationInsecureFallback"}
	retry := []string{"HTTPRouteRetry", "HTTPRouteRetryBackendTimeout", "HTTPRouteRetryConnectionError"}
	tlsRoute, tcpAndUDP := []string{"TLSRoute", "TLSRouteModeMixed", "TLSRouteModeTerminate"}, []string{"TCPRoute", "UDPRoute"}
	added := map[string][]string{"v1.7.1": {
		"GatewayRouteHostnameIntersectionPrecedence", "GRPCRouteRequestHeaderModifier", "HTTPRouteBackendURLRewrite", "HTTPRouteRetryCodes",
	}}
	for _, c := range []struct {
		release, channel string
		omitted          []string
	}{
		{"v1.2.1", "standard", all}, // the status has no such field
		{"v1.2.1", "experimental", slices.Concat(recent, tls, []string{"HTTPRouteCORS", "GatewayAddressEmpty"})},
		{"v1.3.0", "standard", all},
		{"v1.3.0", "experimental", slices.Concat(recent, tls)},
		{"v1.4.1", "standard", slices.Concat(recent, tls, retry, tlsRoute, tcpAndUDP, []string{"HTTPRouteCORS"})},
		{"v1.4.1", "experimental", recent},
		{"v1.5.1", "standard", slices.Concat(retry, tcpAndUDP)},
		{"v1.5.1", "experimental", nil},
		{consts.BundleVersion, "standard", retry},
		{consts.BundleVersion, "experimental", nil},
		{"v1.7.1", "standard", retry[:2]},
		{"v1.7.1", "experimental", retry[:2]},
	} {
		t.Run(c.release+" "+c.channel, func(t *testing.T) {
			in := newBatcher(0, time.Now)
			w := newCRDWatcher(in, func(k kind) { in.listed(0, k.watchKey()) }, func(kind) {})
			for _, k := range kinds(types.NamespacedName{}, nil) {
				if isGatewayAPI(k.crdName()) {
					w.kinds[k.crdName()] = []kind{k}
				}
			}
			if err := w.Replace(releaseCRDs(t, c.release, c.channel), ""); err != nil || len(in.health().Faults) > 0 {
				t.Fatalf("error %v, faults %v", err, in.health().Faults)
			}
			graph, err := routing.New(routing.Config{ControllerName: "example.com/a", ReleaseNamespace: "system", Address: "127.0.0.1"})
			if err != nil {
				t.Fatal(err)
			}
			status := graph.Apply(append(in.collect().Changes, object.Change{
				Key:    object.Key{Kind: object.GatewayClass, Name: "a"},
				Object: &gatewayv1.GatewayClass{Spec: gatewayv1.GatewayClassSpec{ControllerName: "example.com/a"}},
			})).Statuses[0].Value.(*gatewayv1.GatewayClassStatus)
			if got := status.Conditions[1]; got.Status != "True" || got.Message != "Gateway API "+c.release {
				t.Errorf("condition %+v", got)
			}
			got := slices.Clone(c.omitted)
			for _, f := range status.SupportedFeatures {
				got = append(got, string(f.Name))
			}
			slices.Sort(got)
			want := slices.Sorted(slices.Values(slices.Concat(all, added[c.release])))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("listed plus omitted features (-want +got):\n%s", diff)
			}
		})
	}
}
