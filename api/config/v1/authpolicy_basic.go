package configv1

// BasicAuth configures HTTP basic authentication (RFC 7617).
//
// +kubebuilder:object:generate=true
type BasicAuth struct {
	// Secret whose entry .htpasswd lists the users, as "htpasswd -s" writes them.
	// +required
	SecretRef AuthObjectReference `json:"secretRef"`

	// Realm in the challenge to the client. Default Restricted.
	// +optional
	// +kubebuilder:validation:MaxLength=128
	// +kubebuilder:validation:Pattern=`^[ !#-\[\]-~]+$`
	Realm string `json:"realm,omitempty"`

	// Header that passes the user name to the backend.
	// +optional
	UserHeader AuthIdentityHeader `json:"userHeader,omitempty"`
}
