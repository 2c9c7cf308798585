package configv1

// HostClientCertificates verifies the certificates of the clients of one hostname.
//
// +kubebuilder:object:generate=true
type HostClientCertificates struct {
	// An exact hostname, or a wildcard such as *.example.com. It needs no listener of its own. The most
	// specific entry applies.
	// +required
	// +kubebuilder:validation:MaxLength=253
	// +kubebuilder:validation:Pattern=`^(\*\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$`
	Hostname string `json:"hostname"`

	// Objects with the trusted CA certificates in the key ca.crt. If none is valid, the hostname is not served.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=4
	CACertificateRefs []CACertificateRef `json:"caCertificateRefs"`

	// Required admits only clients with a valid certificate, and redirects plain HTTP to HTTPS. Optional
	// also admits clients without a certificate. Both reject an invalid certificate. Default Required.
	// +optional
	Mode *ClientCertificateMode `json:"mode,omitempty"`
}

// ClientCertificateMode selects whether clients must present a certificate.
//
// +kubebuilder:validation:Enum=Required;Optional
type ClientCertificateMode string

// Values of ClientCertificateMode.
const (
	ClientCertificateRequired ClientCertificateMode = "Required"
	ClientCertificateOptional ClientCertificateMode = "Optional"
)

// CACertificateRef names an object that holds CA certificates.
type CACertificateRef struct {
	// Kind of the object.
	// +required
	// +kubebuilder:validation:Enum=ConfigMap;Secret
	Kind string `json:"kind"`

	// Name of the object.
	// +required
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`

	// Namespace of the object. A namespace other than the Gateway's needs a ReferenceGrant for the Gateway.
	// Defaults to the namespace of the GatewayParameters.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=63
	Namespace string `json:"namespace,omitempty"`
}

// ClientCertificateHeader sends one detail of the client's certificate to backends.
type ClientCertificateHeader struct {
	// Name of the request header.
	// +required
	Name ClientHeaderName `json:"name"`

	// Result is SUCCESS, NONE or FAILED. Subject and Issuer are distinguished names as in RFC 2253.
	// Certificate is URL-encoded PEM. Fingerprint is the SHA-256 hash in hexadecimal. DNSNames and URIs are
	// subject alternative names, joined by commas.
	// +required
	From ClientCertificateDetail `json:"from"`
}

// ClientCertificateDetail is a fact about a client's certificate.
//
// +kubebuilder:validation:Enum=Result;Subject;Issuer;Certificate;Fingerprint;DNSNames;URIs
type ClientCertificateDetail string
