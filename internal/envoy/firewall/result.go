package firewall

// The server reports on each request in Envoy's dynamic metadata.
const (
	Metadata  = "aether.firewall"
	ResultKey = "result"
	RulesKey  = "rules" // The value lists the IDs of the rules that matched, separated by commas.
	EndedKey  = "ended" // The key exists if the request had ended before the verdict.
)

// Result is the firewall's verdict on a request, as logs and metrics show it.
type Result string

// The values of Result.
const (
	Allowed    Result = "allowed"    // The whole request was inspected.
	Partial    Result = "partial"    // The request passed, but some of its body or stream was not inspected.
	Denied     Result = "denied"     // The request was rejected.
	Audited    Result = "audited"    // The request passed only because of audit mode.
	Overloaded Result = "overloaded" // The request was not inspected. It passed only in audit mode.
)

// DetailsPrefix starts the response code details of the firewall's responses. The Result follows, and for a denial
// the most severe rule, as in "firewall_denied{942100}".
const DetailsPrefix = "firewall_"
