package configv1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// AccessPolicy limits the calls to pods in the mesh. A pod that an enforced policy selects refuses plaintext,
// and accepts only the calls that one of its policies allows and none denies.
//
// +kubebuilder:object:root=true
// +kubebuilder:resource:path=accesspolicies,scope=Namespaced,categories=aether
// +kubebuilder:subresource:status
// +kubebuilder:metadata:annotations="helm.sh/resource-policy=keep"
// +kubebuilder:printcolumn:name="Accepted",type=string,JSONPath=`.status.conditions[?(@.type=="Accepted")].status`
// +kubebuilder:printcolumn:name="Applied",type=string,JSONPath=`.status.conditions[?(@.type=="Applied")].status`
// +kubebuilder:printcolumn:name="Selected",type=integer,JSONPath=`.status.pods.selected`
// +kubebuilder:printcolumn:name="Unprotected",type=integer,JSONPath=`.status.pods.unprotected`
// +kubebuilder:printcolumn:name="Mode",type=string,JSONPath=`.spec.mode`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
type AccessPolicy struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Pods to protect, and their allowed callers.
	// +required
	Spec AccessPolicySpec `json:"spec"`

	// DecodeError is always empty.
	//
	// Deprecated: The condition Accepted reports why a policy is invalid.
	DecodeError string `json:"-"`

	// +optional
	Status AccessPolicyStatus `json:"status,omitzero"`
}

// AccessPolicyList is a list of AccessPolicies.
//
// +kubebuilder:object:root=true
type AccessPolicyList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []AccessPolicy `json:"items"`
}

// AccessPolicySpec selects pods and lists their allowed callers.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="!has(self.allow) || !has(self.rules) && !has(self.mode)",message="allow cannot be combined with rules or mode; move its entries to rules, with action: Allow"
// +kubebuilder:validation:XValidation:rule="has(self.jwt) == (has(self.rules) && self.rules.exists(r, has(r.jwt) || has(r.notJWT)))",message="spec.jwt and a rule with jwt or notJWT require each other; providers alone require no token"
// +kubebuilder:validation:XValidation:rule="has(self.external) == (has(self.rules) && self.rules.exists(r, r.action == 'External'))",message="spec.external and a rule with action External require each other"
// +kubebuilder:validation:XValidation:rule="!has(self.jwt) || !has(self.rules) || self.rules.all(r, (!has(r.jwt) || !has(r.jwt.issuers) || r.jwt.issuers.all(i, self.jwt.providers.exists(p, p.issuer == i))) && (!has(r.notJWT) || !has(r.notJWT.issuers) || r.notJWT.issuers.all(i, self.jwt.providers.exists(p, p.issuer == i))))",message="the issuers of a rule must be listed in spec.jwt.providers"
// +kubebuilder:validation:XValidation:rule="!has(self.plaintextPorts) || !has(self.rules) || self.rules.all(r, !has(r.ports) || !has(r.http) && !has(r.grpc) && !has(r.jwt) && !has(r.notJWT) && r.action != 'External' || !self.plaintextPorts.exists(p, p.port in r.ports))",message="a port of plaintextPorts cannot have a rule with http, grpc, jwt, notJWT or action External, because the mesh does not read plaintext requests; serve those callers on a separate port, or remove those conditions"
type AccessPolicySpec struct {
	// Pods of the policy's namespace to protect. An empty selector, {}, selects all of them.
	// +required
	PodSelector PodSelector `json:"podSelector"`

	// Callers to allow on whole ports. It is a short form of rules with the action Allow.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Allow []AccessRule `json:"allow,omitempty"`

	// Calls to allow or deny. Their order does not matter, and Deny takes precedence in all policies of a pod.
	// A policy with only Deny rules leaves other calls as they are. A policy without rules allows no call.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MaxItems=32
	Rules []AccessPolicyRule `json:"rules,omitempty"`

	// Ports that also accept callers without an identity, such as the API server or a Prometheus outside the mesh.
	// No rule applies to those callers. A policy with plaintextPorts and no Allow rule denies no further caller in
	// the mesh.
	// +optional
	// +listType=map
	// +listMapKey=port
	// +kubebuilder:validation:MaxItems=16
	PlaintextPorts []PlaintextPort `json:"plaintextPorts,omitempty"`

	// Tokens that the rules with jwt or notJWT accept as valid.
	// +optional
	JWT *AccessJWT `json:"jwt,omitempty"`

	// Authorization service of the rules with the action External.
	// +optional
	External *AccessExternalAuth `json:"external,omitempty"`

	// Enforce denies calls. Audit lets them proceed, and logs and counts those that Enforce would deny. If absent,
	// the policy is enforced.
	// +optional
	Mode PolicyMode `json:"mode,omitempty"`
}

// AccessRule allows each of its callers to reach each of its ports.
//
// +kubebuilder:object:generate=true
type AccessRule struct {
	// Callers to allow.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	From []AccessSource `json:"from"`

	// TCP ports of the pod, not of a Service. If absent, all ports are allowed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=65535
	// +kubebuilder:validation:XValidation:rule="!(18008 in self)",message="port 18008 belongs to the mesh; list the ports of the application"
	Ports []int32 `json:"ports,omitempty"`
}

// AccessAction is the effect of an AccessPolicyRule.
//
// +kubebuilder:validation:Enum=Allow;Deny;External
type AccessAction string

// Values of AccessAction.
const (
	AccessAllow AccessAction = "Allow"
	AccessDeny  AccessAction = "Deny"
)

// AccessPolicyRule matches the calls of any of its callers to any of its ports. With http or grpc, it matches only
// the requests that one of their entries describes.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="self.action != 'Allow' || has(self.from)",message="an Allow rule requires from; use namespace: '*' for all callers"
// +kubebuilder:validation:XValidation:rule="has(self.ports) || !has(self.http) && !has(self.grpc)",message="http and grpc require ports, which the mesh then parses as HTTP; list the ports of the pod, not of its Service"
// +kubebuilder:validation:XValidation:rule="has(self.ports) || !has(self.jwt) && !has(self.notJWT) && self.action != 'External'",message="jwt, notJWT and action External require ports, which the mesh then parses as HTTP"
// +kubebuilder:validation:XValidation:rule="self.action != 'External' || !has(self.jwt) && !has(self.notJWT)",message="an External rule cannot have jwt or notJWT; move them to a Deny rule"
// +kubebuilder:validation:XValidation:rule="self.action != 'Allow' || !has(self.notJWT) || has(self.jwt)",message="notJWT in an Allow rule requires jwt, because a caller can omit its token"
type AccessPolicyRule struct {
	// Whether the matching calls are allowed or denied. External is like Deny, unless spec.external approves the request.
	// +required
	Action AccessAction `json:"action"`

	// Callers. A Deny rule without callers matches all of them.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	From []AccessSource `json:"from,omitempty"`

	// Callers that the rule does not match, even if from lists them.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=64
	NotFrom []AccessSource `json:"notFrom,omitempty"`

	// TCP ports of the pod, not of a Service. If absent, all ports match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=65535
	// +kubebuilder:validation:XValidation:rule="!(18008 in self)",message="port 18008 belongs to the mesh; list the ports of the application"
	Ports []int32 `json:"ports,omitempty"`

	// HTTP requests.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	HTTP []HTTPAccess `json:"http,omitempty"`

	// gRPC calls.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	GRPC []GRPCAccess `json:"grpc,omitempty"`

	// Token that the request must also have. {} stands for every valid token.
	// +optional
	JWT *JWTMatch `json:"jwt,omitempty"`

	// Token that the request must lack. A Deny rule with {} denies the requests without a valid token.
	// +optional
	NotJWT *JWTMatch `json:"notJWT,omitempty"`
}

// HTTPAccess matches the requests that satisfy all of its fields.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:MinProperties=1
type HTTPAccess struct {
	// Methods in upper case. If absent, all methods match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=32
	// +kubebuilder:validation:items:Pattern=`^[A-Z][-A-Z_]*$`
	Methods []string `json:"methods,omitempty"`

	// Paths without a query. A segment such as {id} matches any one segment. A final /* matches the path before it
	// and all paths below. A final segment such as {name}.js matches the file names with that extension. /admin* matches all paths that start with /admin. If absent, all paths match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	Paths []AccessPath `json:"paths,omitempty"`

	// Methods that the entry does not match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:items:MaxLength=32
	// +kubebuilder:validation:items:Pattern=`^[A-Z][-A-Z_]*$`
	NotMethods []string `json:"notMethods,omitempty"`

	// Paths that the entry does not match, even if paths lists them.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	NotPaths []AccessPath `json:"notPaths,omitempty"`

	// Conditions on request headers. All of them must hold.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	Headers []HeaderAccess `json:"headers,omitempty"`
}

// HeaderAccess is a condition on one request header. By default, the elements of a list are compared one by one, and an
// empty header counts as absent.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="has(self.values) || has(self.notValues)",message="list values or notValues; '*' stands for any value"
type HeaderAccess struct {
	// Name of the header, in any letter case. Host also stands for the authority of HTTP/2.
	// +required
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][-A-Za-z0-9_.]*$`
	// +kubebuilder:validation:XValidation:rule="!self.matches('^(?i)(x-(envoy-.*|aether-.*|forwarded-client-cert)|(proxy-)?connection|keep-alive|te|transfer-encoding)$')",message="the mesh sets or removes this header, so a rule cannot check it"
	Name string `json:"name"`

	// The header must have one of these values. A "*" at the start or the end matches any text, and "*" alone
	// requires only that the header is present.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	Values []AccessHeaderValue `json:"values,omitempty"`

	// The header must be absent, or have none of these values. With "*", it must be absent.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	NotValues []AccessHeaderValue `json:"notValues,omitempty"`

	// Compares the whole value, including its letter case and the port in Host. The lines of a repeated header are
	// joined by commas, and an empty header is present. A caller can then evade a denied value by changing it slightly.
	// +optional
	WholeValue bool `json:"wholeValue,omitempty"`
}

// AccessHeaderValue is a pattern for the value of a header. It has printable ASCII characters other than commas.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^([*]( *[!-)+.-~-])*|[!-)+.-~-]( *[!-)+.-~-])*( *[*])?)$`
type AccessHeaderValue string

// AccessPath is a pattern for the path of a request.
//
// +kubebuilder:validation:MinLength=1
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:Pattern=`^(/([.]*([-A-Za-z0-9_~!$&()+,=@]|%[2-9A-Fa-f][0-9A-Fa-f])[.:]*)+|/[{][A-Za-z0-9_-]+[}])*(/[*]?|/[.]?[-A-Za-z0-9_~][-A-Za-z0-9_~.:]*[*]|/[{][A-Za-z0-9_-]+[}][.][A-Za-z0-9]+)?$`
type AccessPath string

// GRPCAccess matches calls to one gRPC service.
//
// +kubebuilder:object:generate=true
type GRPCAccess struct {
	// Name of the service with its package, such as shop.v1.Cart.
	// +required
	// +kubebuilder:validation:MaxLength=192
	// +kubebuilder:validation:Pattern=`^[A-Za-z_][A-Za-z0-9_]*([.][A-Za-z_][A-Za-z0-9_]*)*$`
	Service string `json:"service"`

	// Methods of the service. If absent, all of them match.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=32
	// +kubebuilder:validation:items:MaxLength=128
	// +kubebuilder:validation:items:Pattern=`^[A-Za-z_][A-Za-z0-9_]*$`
	Methods []string `json:"methods,omitempty"`

	// Conditions on the metadata of the call. All of them must hold.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	Headers []HeaderAccess `json:"headers,omitempty"`
}

// AnyNamespace is the namespace of an AccessSource that matches every identity in the trust domain.
const AnyNamespace = "*"

// AccessSource matches callers by their identity.
//
// +kubebuilder:object:generate=true
// +kubebuilder:validation:XValidation:rule="self.__namespace__ != '*' || !has(self.serviceAccount)",message="serviceAccount requires a namespace other than *"
type AccessSource struct {
	// Namespace of the caller, or "*" for every identity in the mesh's trust domain.
	// +required
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$`
	Namespace string `json:"namespace"`

	// ServiceAccount of the caller. If absent, all ServiceAccounts of the namespace match.
	// +optional
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`
	ServiceAccount *string `json:"serviceAccount,omitempty"`
}
