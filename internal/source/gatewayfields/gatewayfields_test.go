package gatewayfields

import (
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

func TestALargeExternalAuthBodyKeepsTheRouteReadable(t *testing.T) {
	const filters = `"filters": [{"externalAuth": {"forwardBody": {"maxSize": 1048576}}, "type": "ExternalAuth"}]`
	var route gatewayv1.HTTPRoute
	if err := Unmarshal([]byte(`{"spec": {"rules": [{"backendRefs": [{`+filters+`}]}, {`+filters+`}]}}`), &route); err != nil {
		t.Fatal(err)
	}
	if got := route.Spec.Rules[1].Filters[0].Type; got != gatewayv1.HTTPRouteFilterExternalAuth {
		t.Errorf("the filter has type %q", got)
	}
	if err := Unmarshal([]byte(`{"spec": {"rules": 1}}`), &route); err == nil {
		t.Error("another type error was ignored")
	}
}
