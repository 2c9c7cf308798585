package code

import configv1 "aether.io/aether/api/config/v1"

// Codes for the settings of a TrafficPolicy.
const (
	UnverifiedTLS        ID = "AET3330"
	TrafficSettingUnused ID = "AET3332"
	SchemeRedirect       ID = "AET3333"
)

func trafficSettings() []Code {
	return []Code{
		{
			ID: UnverifiedTLS, Severity: Info, Title: "a TrafficPolicy does not verify the certificates of backends",
			Meaning: "Connections are encrypted, but anyone who can intercept them can impersonate the backend.",
			Fix:     "If you have the backend's CA certificate, replace backendTLS with a BackendTLSPolicy.",
		},
		{
			ID: "AET3331", Severity: Error, Title: "the Service of an error page is missing or unusable",
			Meaning: "Clients get the page's body, or else the original response. The policy's other settings still apply.",
			Fix:     "Create or correct the Service named in the message. A Service in another namespace needs a ReferenceGrant from TrafficPolicy.",
			From:    []Condition{{configv1.KindTrafficPolicy, "ResolvedRefs", ""}},
		},
		{
			ID: TrafficSettingUnused, Severity: Warning, Title: "a setting of a TrafficPolicy applies to none of its targets",
			Meaning: "The setting is for another kind of route or port, it extends a retry that the route lacks, or another setting takes all its requests.",
			Fix:     "Remove the setting, or move it to a policy with other targets.",
		},
		{
			ID: SchemeRedirect, Severity: Warning, Title: "a TrafficPolicy redirects to HTTPS with the same host and path",
			Meaning: "AuthPolicies apply before the redirect, so clients send their credentials over plain HTTP. On an HTTPS listener, the entry also matches the redirected request.",
			Fix:     "Remove the entry. Attach a route with a RequestRedirect filter to the HTTP listener only.",
		},
	}
}
