package istio_test

import (
	"fmt"
	"strings"
)

// Aether's mesh encrypts every call between its pods, and a pod does not learn the address that its caller has dialed.
// A call can therefore arrive in another way than in Istio. The report must name that on the responsible object, and
// Istio's unchanged policies must allow the call as it arrives.

// arrival holds a call, and the installation without the settings that keep the call from arriving as in Aether.
type arrival struct {
	installation
	call
	report converted
	cases  []string // These findings were used.
}

func (a *arrival) useFinding(subject, field, text string) bool {
	for line := range strings.Lines(a.report.text) {
		if strings.HasPrefix(line, "# warning: "+subject) && strings.Contains(line, field+": allows more than Istio: ") && strings.Contains(line, text) {
			a.cases = append(a.cases, text)
			return true
		}
	}
	return false
}

// encrypt removes the reported settings under which Istio's caller sends plaintext.
func (a *arrival) encrypt() {
	a.disabledForCart = a.disabledForCart && !a.useFinding("DestinationRule/shop/cart:", "spec.trafficPolicy.tls", "despite DISABLE")
	a.jobOptsOut = a.jobOptsOut && !a.useFinding("Pod/ops/job:", "", "opt out")
	reported := a.sidecar != nil && a.useFinding("Sidecar/"+a.sidecar.namespace+"/default:", "spec.egress", "unlisted Services")
	if reported {
		a.sidecar = nil
	}
}

// redial dials the pod instead of its Service, or the reverse, if the report says that both are decided alike.
func (a *arrival) redial() {
	text := "to a pod IP"
	if a.servicePort != 0 {
		text = "deny their waypoint"
	}
	for i, p := range a.authorizations {
		if p.selects(a.to) && a.useFinding(fmt.Sprintf("AuthorizationPolicy/%s/p%d:", p.namespace, i), "spec.rules", text) {
			a.servicePort = 80 - a.servicePort
			return
		}
	}
}

// explain returns the findings about its arrival that account for a call that only Aether allows, or nil.
func (report converted) explain(in installation, c call) []string {
	a := &arrival{installation: in, call: c, report: report}
	a.encrypt()
	a.redial()
	if !a.allows(a.call) {
		return nil
	}
	return a.cases
}
