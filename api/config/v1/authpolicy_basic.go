package configv1

// BasicAuthAlternateKey is the entry of a Secret that is read if it lacks [BasicAuthKey].
const BasicAuthAlternateKey = "auth"

// BasicAuth configures HTTP basic authentication (RFC 7617).
//
// +kubebuilder:object:generate=true
type BasicAuth struct {
	// Secret whose entry .htpasswd or auth lists the users in the htpasswd format.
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

	// Removes the Authorization header, so that the backend does not receive the password.
	// +optional
	RemoveAuthorization bool `json:"removeAuthorization,omitempty"`

	// Passes CORS preflight requests to the backend without this check. Browsers send them without credentials.
	// +optional
	AllowPreflights bool `json:"allowPreflights,omitempty"`
}
