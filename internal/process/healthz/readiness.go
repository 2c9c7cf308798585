package healthz

import (
	"encoding/json"
	"net/http"
)

// Part is a component that must be ready for the process to be ready.
type Part struct {
	Name string
	// Check returns nil if the component is ready, or an error that explains why not. It must not
	// block.
	Check func() error
}

// Values of Check.State.
const (
	OK     = "ok"
	Failed = "failed"
)

// Report is the JSON body of a readiness response.
type Report struct {
	Ready  bool    `json:"ready"`
	Checks []Check `json:"checks"`
}

// Check is the readiness of one component.
type Check struct {
	Name   string `json:"name"`
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
}

// evaluate checks every component and combines the results.
func evaluate(parts []Part) Report {
	r := Report{Ready: true, Checks: make([]Check, 0, len(parts))}
	for _, p := range parts {
		c := Check{Name: p.Name, State: OK}
		if err := p.Check(); err != nil {
			c.State, c.Reason, r.Ready = Failed, err.Error(), false
		}
		r.Checks = append(r.Checks, c)
	}
	return r
}

// Handler serves a Report as JSON. The status is 503 if any component is not ready.
func Handler(parts ...Part) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		r := evaluate(parts)
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-store")
		if !r.Ready {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_ = json.NewEncoder(w).Encode(r) // fails only if the client has disconnected
	})
}
