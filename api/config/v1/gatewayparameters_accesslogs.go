package configv1

// GatewayAccessLogs adds fields to the access log entries of a Gateway's requests.
//
// +kubebuilder:object:generate=true
type GatewayAccessLogs struct {
	// Request headers to log. Headers that carry credentials are not allowed. Default none.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	RequestHeaders []LoggedHeaderName `json:"requestHeaders,omitempty"`

	// Response headers to log. Headers that carry credentials are not allowed. Default none.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=16
	ResponseHeaders []LoggedHeaderName `json:"responseHeaders,omitempty"`
}

// LoggedHeaderName is the name of a header that carries no credentials, in any case.
//
// +kubebuilder:validation:MaxLength=64
// +kubebuilder:validation:Pattern=`^[A-Za-z0-9][-A-Za-z0-9]*$`
// +kubebuilder:validation:XValidation:rule="!self.matches('(?i)authorization|authentication|cookie|secret|passw|credential|assertion|[cx]srf|(token|signature)(-|$)|(api|access|auth|private|subscription|functions|license)-?key|(auth|jwt|otp|session(-?id)?)$|^sec-websocket-protocol$|^x-aether-')",message="this header can carry credentials, which access logs must not contain; remove it from the list"
type LoggedHeaderName string

// effectiveAccessLogs returns nil if neither argument is set.
func effectiveAccessLogs(c, g *GatewayAccessLogs) *GatewayAccessLogs {
	if c == nil && g == nil {
		return nil
	}
	c, g = orZero(c), orZero(g)
	return &GatewayAccessLogs{RequestHeaders: listOf(g.RequestHeaders, c.RequestHeaders), ResponseHeaders: listOf(g.ResponseHeaders, c.ResponseHeaders)}
}
