package kube

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/client-go/rest"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"
)

// newGrantClient returns a client for ReferenceGrants. Every supported Gateway API release serves them as
// v1beta1. Custom resources have no protobuf encoding.
func newGrantClient(base *rest.Config) (*rest.RESTClient, error) {
	scheme := runtime.NewScheme()
	if err := gatewayv1beta1.Install(scheme); err != nil {
		return nil, fmt.Errorf("register ReferenceGrants: %w", err)
	}
	config := rest.CopyConfig(base)
	config.APIPath, config.GroupVersion = "/apis", new(schema.GroupVersion(gatewayv1beta1.GroupVersion))
	config.ContentType, config.AcceptContentTypes = runtime.ContentTypeJSON, runtime.ContentTypeJSON
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	return rest.RESTClientFor(config)
}
