package routing

import (
	"cmp"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gatewayapi"
)

// SupportedFeatures returns the Gateway API features that Aether implements for every class, sorted by name. The
// names are those of the linked release. GatewayClass status omits the features
// that the installed CRDs lack.
func SupportedFeatures() []gatewayv1.SupportedFeature {
	var builtIn *gatewayapi.Installed
	return builtIn.Available(implementedFeatures(), false)
}

// NewestFeatures is like [SupportedFeatures] for the newest supported release, which the conformance report covers.
func NewestFeatures() (list []gatewayv1.SupportedFeature) {
	for _, f := range implementedFeatures() {
		if f.Until == 0 && !f.Dedicated {
			list = append(list, gatewayv1.SupportedFeature{Name: gatewayv1.FeatureName(f.Name)})
		}
	}
	return list
}

// DedicatedFeatures returns the further features of a GatewayClass whose parameters select dedicated proxies.
// The conformance test of GatewayInfrastructure looks for generated objects in the Gateway's namespace,
// where a shared Gateway has none.
func DedicatedFeatures() []features.FeatureName {
	return []features.FeatureName{features.SupportGatewayInfrastructure}
}

// MeshFeatures returns the Gateway API features that the mesh conformance tests need, sorted by name.
// They describe the mesh and not a GatewayClass, so no GatewayClass status lists the Mesh features.
func MeshFeatures() []features.FeatureName {
	return []features.FeatureName{
		features.SupportGRPCRoute,
		features.SupportHTTPRoute,
		features.SupportHTTPRoute303RedirectStatusCode,
		features.SupportHTTPRoute307RedirectStatusCode,
		features.SupportHTTPRoute308RedirectStatusCode,
		features.SupportHTTPRouteParentRefPort,
		features.SupportHTTPRouteResponseHeaderModification,
		features.SupportMesh,
		features.SupportMeshClusterIPMatching,
		features.SupportMeshConsumerRoute,
		features.SupportMeshHTTPRouteBackendRequestHeaderModification,
		features.SupportMeshHTTPRouteNamedRouteRule,
		features.SupportMeshHTTPRouteQueryParamMatching,
		features.SupportMeshHTTPRouteRedirectPath,
		features.SupportMeshHTTPRouteRedirectPort,
		features.SupportMeshHTTPRouteRewritePath,
		features.SupportMeshHTTPRouteSchemeRedirect,
	}
}

func implementedFeatures() []gatewayapi.Feature {
	var list []gatewayapi.Feature
	fields := featureFields()
	add := func(kind object.Kind, names ...features.FeatureName) {
		for _, name := range names {
			list = append(list, gatewayapi.Feature{Name: name, Kind: kind, Field: fields[name], Dedicated: slices.Contains(DedicatedFeatures(), name)})
		}
	}
	add(object.Gateway,
		features.SupportGateway,
		features.SupportGatewayAddressEmpty,
		features.SupportGatewayBackendClientCertificate,
		features.SupportGatewayFrontendClientCertificateValidation,
		features.SupportGatewayFrontendClientCertificateValidationInsecureFallback,
		features.SupportGatewayHTTPListenerIsolation,
		features.SupportGatewayHTTPSListenerDetectMisdirectedRequests,
		features.SupportGatewayPort8080,
		features.SupportGatewayStaticAddresses,
	)
	add(object.Gateway, DedicatedFeatures()...)
	add(object.ListenerSet, features.SupportListenerSet)
	add(object.ReferenceGrant, features.SupportReferenceGrant)
	for _, k := range RouteKinds() {
		add(k.Kind, k.Features...)
	}
	for _, k := range PolicyKinds() {
		add(k.Kind, k.Features...)
	}
	list = withNamesOfV17(list)
	slices.SortFunc(list, func(a, b gatewayapi.Feature) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// withNamesOfV17 applies the changes to feature names in Gateway API v1.7.
func withNamesOfV17(list []gatewayapi.Feature) []gatewayapi.Feature {
	for i, f := range list {
		if f.Name == features.SupportHTTPRouteRetry || f.Name == features.SupportHTTPRouteRetryBackendTimeout {
			list[i].Until = 6
		}
	}
	return append(list,
		gatewayapi.Feature{Name: "GatewayRouteHostnameIntersectionPrecedence", Kind: object.Gateway, Since: 7},
		gatewayapi.Feature{Name: "GRPCRouteRequestHeaderModifier", Kind: "GRPCRoute", Since: 7},
		gatewayapi.Feature{Name: "HTTPRouteBackendURLRewrite", Kind: object.HTTPRoute, Since: 7},
		gatewayapi.Feature{Name: "HTTPRouteRetryCodes", Kind: object.HTTPRoute, Field: "spec.rules.retry", Since: 7})
}

// featureFields returns the field that a feature needs, if some supported release lacks that field.
func featureFields() map[features.FeatureName]string {
	return map[features.FeatureName]string{
		features.SupportGatewayAddressEmpty:                                        "spec.addresses.value?",
		features.SupportGatewayBackendClientCertificate:                            "spec.tls.backend",
		features.SupportGatewayFrontendClientCertificateValidation:                 "spec.tls.frontend",
		features.SupportGatewayFrontendClientCertificateValidationInsecureFallback: "spec.tls.frontend.default.validation.mode",

		features.SupportGRPCRouteNamedRouteRule:          "spec.rules.name",
		features.SupportHTTPRoute303RedirectStatusCode:   "spec.rules.filters.requestRedirect.statusCode=303",
		features.SupportHTTPRoute307RedirectStatusCode:   "spec.rules.filters.requestRedirect.statusCode=307",
		features.SupportHTTPRoute308RedirectStatusCode:   "spec.rules.filters.requestRedirect.statusCode=308",
		features.SupportHTTPRouteCORS:                    "spec.rules.filters.cors",
		features.SupportHTTPRouteNamedRouteRule:          "spec.rules.name",
		features.SupportHTTPRouteRequestPercentageMirror: "spec.rules.filters.requestMirror.percent",
		features.SupportHTTPRouteRetry:                   "spec.rules.retry",
		features.SupportHTTPRouteRetryBackendTimeout:     "spec.rules.retry",
		features.SupportHTTPRouteRetryConnectionError:    "spec.rules.retry",
	}
}
