package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// IngressControllerName is the spec.controller of the IngressClasses that Aether serves.
const IngressControllerName = "config.aether.io/ingress-controller"

// IngressParameters attaches the Ingresses of a class to a Gateway. Reference it from
// IngressClass.spec.parameters.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=ingressparameters,scope=Namespaced,singular=ingressparameters,categories=aether
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:printcolumn:name="Gateway",type=string,JSONPath=`.spec.gatewayRef.name`
// +kubebuilder:printcolumn:name="Dialect",type=string,JSONPath=`.spec.dialect`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type IngressParameters struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Gateway of the class, and the way in which its Ingresses are read.
	// +required
	Spec IngressParametersSpec `json:"spec"`
}

// IngressParametersList is a list of IngressParameters.
//
// +kubebuilder:object:root=true
type IngressParametersList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []IngressParameters `json:"items"`
}

// IngressDialect selects the meaning of an Ingress.
//
// +kubebuilder:validation:Enum=Standard;IngressNginx
type IngressDialect string

// Values of IngressDialect.
const (
	IngressDialectStandard IngressDialect = "Standard"
	IngressDialectNginx    IngressDialect = "IngressNginx"
)

// AnnotationRisk is the risk that ingress-nginx assigns to an annotation.
//
// +kubebuilder:validation:Enum=Low;Medium;High;Critical
type AnnotationRisk string

// Values of AnnotationRisk, in rising order.
const (
	AnnotationRiskLow      AnnotationRisk = "Low"
	AnnotationRiskMedium   AnnotationRisk = "Medium"
	AnnotationRiskHigh     AnnotationRisk = "High"
	AnnotationRiskCritical AnnotationRisk = "Critical"
)

// IngressParametersSpec holds the settings of an IngressClass.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.annotationPrefix) || has(self.defaultAnnotations) || has(self.commonSnippet) || has(self.strictTransportSecurity))",message="annotationPrefix, defaultAnnotations, commonSnippet and strictTransportSecurity require the dialect IngressNginx"
// +kubebuilder:validation:XValidation:rule="has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.noAuthPaths) || has(self.noTLSRedirectPaths))",message="noAuthPaths and noTLSRedirectPaths require the dialect IngressNginx"
// +kubebuilder:validation:XValidation:rule="has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.allowSnippets) || has(self.maxAnnotationRisk) || has(self.allowCrossNamespaceResources))",message="allowSnippets, maxAnnotationRisk and allowCrossNamespaceResources require the dialect IngressNginx"
type IngressParametersSpec struct {
	// Gateway in this namespace that supplies the address, proxies, listeners and default certificate. It serves
	// the Ingresses of all selected namespaces, whatever its allowedRoutes says.
	// +required
	GatewayRef IngressGatewayReference `json:"gatewayRef"`

	// Standard follows the Ingress specification. IngressNginx adds the annotations, defaults and matching of
	// ingress-nginx. Default Standard.
	// +optional
	Dialect IngressDialect `json:"dialect,omitempty"`

	// Names of other classes whose Ingresses are also served, for a trial beside their controller.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MinLength=1
	// +kubebuilder:validation:items:MaxLength=253
	AdditionalClasses []string `json:"additionalClasses,omitempty"`

	// Also serves the Ingresses that name no class. A default IngressClass always serves them.
	// +optional
	ServeWithoutClass bool `json:"serveWithoutClass,omitempty"`

	// Namespaces whose Ingresses are served. The others are left to another controller. Default: all watched namespaces.
	// +optional
	NamespaceSelector *metav1.LabelSelector `json:"namespaceSelector,omitempty"`

	// Whether to write the Gateway's addresses to the status of each Ingress. external-dns then moves its records.
	// Default true.
	// +optional
	PublishStatus *bool `json:"publishStatus,omitempty"`

	// IP addresses or DNS names that the status of each Ingress gets in place of the Gateway's addresses.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:items:Pattern=`^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])\.){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z]([-a-z0-9]*[a-z0-9])?)$`
	PublishAddresses []string `json:"publishAddresses,omitempty"`

	// Service that receives the unmatched requests for the hosts of Ingresses. In the dialect IngressNginx, it also
	// answers unknown hosts and supplies error pages. By default, those requests get 404.
	// +optional
	DefaultBackend *IngressDefaultBackend `json:"defaultBackend,omitempty"`

	// Prefix of the annotations, without the slash. Default nginx.ingress.kubernetes.io.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$`
	AnnotationPrefix string `json:"annotationPrefix,omitempty"`

	// Values of the annotations that an Ingress does not set, by their names without the prefix.
	// +optional
	// +kubebuilder:validation:MaxProperties=128
	// +kubebuilder:validation:XValidation:rule="self.all(name, !name.contains('/'))",message="write the names without the prefix"
	// +kubebuilder:validation:XValidation:rule="!('auth-secret' in self || 'auth-tls-secret' in self || 'canary' in self)",message="auth-secret, auth-tls-secret and canary cannot have a default"
	DefaultAnnotations map[string]string `json:"defaultAnnotations,omitempty"`

	// Names that the annotation custom-headers can set, in their exact letter case. An Ingress with another name
	// answers 503. By default, it can set any header.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:items:Pattern=`^[-_a-zA-Z0-9]+$`
	AllowedResponseHeaders []string `json:"allowedResponseHeaders,omitempty"`

	// Whether the snippet annotations of Ingresses apply. If false, an Ingress is served without its snippets, even
	// those that restrict access. commonSnippet and defaultAnnotations still apply. Default true.
	// +optional
	AllowSnippets *bool `json:"allowSnippets,omitempty"`

	// An Ingress that has an annotation of a higher risk is not served. Snippets are Critical. Default Critical.
	// +optional
	MaxAnnotationRisk AnnotationRisk `json:"maxAnnotationRisk,omitempty"`

	// Lets auth-secret and auth-tls-secret name the Secrets of all watched namespaces, without a ReferenceGrant.
	// +optional
	AllowCrossNamespaceResources bool `json:"allowCrossNamespaceResources,omitempty"`

	// nginx directives that follow the configuration-snippet of every Ingress. Those in a block http or server enclose it.
	// +optional
	// +kubebuilder:validation:MaxLength=16384
	CommonSnippet string `json:"commonSnippet,omitempty"`

	// Strict-Transport-Security header of HTTPS responses. An empty value omits the header.
	// Default max-age=31536000; includeSubDomains.
	// +optional
	// +kubebuilder:validation:MaxLength=256
	// +kubebuilder:validation:Pattern=`^[ -~]*$`
	StrictTransportSecurity *string `json:"strictTransportSecurity,omitempty"`

	// Prefixes of the Ingress paths that need no credentials. They are compared with the path in the Ingress, not with
	// that of a request. Address lists and binding policies still apply. Default /.well-known/acme-challenge.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=1024
	// +kubebuilder:validation:items:Pattern=`^/`
	NoAuthPaths []string `json:"noAuthPaths,omitempty"`

	// Prefixes of the Ingress paths that are not redirected to HTTPS. They are compared like noAuthPaths.
	// Default /.well-known/acme-challenge.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	// +kubebuilder:validation:items:MaxLength=1024
	// +kubebuilder:validation:items:Pattern=`^/`
	NoTLSRedirectPaths []string `json:"noTLSRedirectPaths,omitempty"`
}

// IngressGatewayReference names a Gateway in the namespace of the IngressParameters.
type IngressGatewayReference struct {
	// Name of the Gateway.
	// +required
	Name gatewayv1.ObjectName `json:"name"`
}

// IngressDefaultBackend names a Service port.
type IngressDefaultBackend struct {
	// Name of the Service.
	// +required
	Name gatewayv1.ObjectName `json:"name"`

	// Namespace of the Service. Default: that of the IngressParameters. Any other needs a ReferenceGrant from the kind
	// IngressParameters.
	// +optional
	Namespace gatewayv1.Namespace `json:"namespace,omitempty"`

	// Port of the Service. Default: its first port.
	// +optional
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port,omitempty"`
}
