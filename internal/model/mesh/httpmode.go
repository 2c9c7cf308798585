package mesh

// HTTPMode selects when Envoy parses the traffic of a Service port that declares HTTP.
type HTTPMode string

// Values of HTTPLabel.
const (
	HTTPDeclared HTTPMode = "declared"  // always
	HTTPOnDemand HTTPMode = "on-demand" // only while a route or telemetry needs it
)

// IsValid reports whether m is one of the values of HTTPLabel.
func (m HTTPMode) IsValid() bool { return m == HTTPDeclared || m == HTTPOnDemand }

// HTTPModeOf returns the mode that the labels of a namespace or a Service select, or "" if they select none.
// An unknown value means HTTPDeclared, so that a misspelling does not let callers forge their identity.
func HTTPModeOf(labels map[string]string) HTTPMode {
	switch value, set := labels[HTTPLabel]; {
	case !set:
		return ""
	case HTTPMode(value) == HTTPOnDemand:
		return HTTPOnDemand
	}
	return HTTPDeclared
}

// PortUse holds the facts that decide how a captured Service port is carried.
type PortUse struct {
	Declared bool // the port declares HTTP
	OnDemand bool // the mode of its Service is HTTPOnDemand
	Routed   bool // a route is attached to it
	Observed bool // the MeshConfig of its namespace enables access logs, traces or per-pod metrics
}

// Carriage is how a Service port is carried, and why. The values appear in the output of aetherctl.
type Carriage string

// Values of Carriage.
const (
	HTTPForRoute      Carriage = "Route"
	HTTPByDeclaration Carriage = "Declared"
	HTTPForTelemetry  Carriage = "Telemetry"
	// TCPOnDemand is still HTTP for the callers whose own namespace is observed.
	TCPOnDemand   Carriage = "OnDemand"
	TCPUndeclared Carriage = "NotDeclared"
)

// Carriage returns how the port is carried.
func (u PortUse) Carriage() Carriage {
	switch {
	case u.Routed:
		return HTTPForRoute
	case !u.Declared:
		return TCPUndeclared
	case !u.OnDemand:
		return HTTPByDeclaration
	case u.Observed:
		return HTTPForTelemetry
	}
	return TCPOnDemand
}

// IsHTTP reports whether Envoy parses the requests of all callers.
func (c Carriage) IsHTTP() bool { return c != TCPOnDemand && c != TCPUndeclared }
