package observe

import (
	"net/netip"
	"net/url"
)

// LookupPath is the page of the agent's inspection API that resolves the values of NameParameter in the cluster's DNS.
const LookupPath = "/v1/lookup"

// NameParameter is a hostname. It can be repeated.
const NameParameter = "name"

// MaxLookups limits the names in one request.
const MaxLookups = 16

// Lookups is the response of LookupPath. It omits the names that did not resolve.
type Lookups struct {
	Addresses map[string][]netip.Addr `json:"addresses"`
}

// LookupQuery returns the path and parameters of a request.
func LookupQuery(names []string) string {
	return LookupPath + "?" + url.Values{NameParameter: names}.Encode()
}
