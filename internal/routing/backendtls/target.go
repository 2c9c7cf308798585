package backendtls

import (
	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// Target is the Service or Service port that a policy attaches to.
type Target struct {
	Service key.Name
	Port    string // port name; empty for all ports without a policy of their own
}

// Attachment is the result of looking up a target.
type Attachment struct {
	Missing bool              // the Service or port does not exist
	Invalid condition.Problem // why a policy cannot attach
	Warning string            // suffix for the Accepted message about ports that are skipped
}

// Attach looks up the target in s, which is nil if the Service does not exist. Policies apply only to
// TCP ports (GEP-1897).
func (t Target) Attach(s *corev1.Service) Attachment {
	missing, invalid := gatewayv1.PolicyReasonTargetNotFound, gatewayv1.PolicyReasonInvalid
	if s == nil {
		return Attachment{Missing: true, Invalid: condition.Problemf(missing, "Service %s does not exist", t.Service)}
	}
	there, tcp := 0, 0
	for _, p := range s.Spec.Ports {
		if t.Port != "" && p.Name != t.Port {
			continue
		}
		there++
		if p.Protocol == "" || p.Protocol == corev1.ProtocolTCP {
			tcp++
		}
	}
	switch {
	case there == 0 && t.Port != "":
		return Attachment{Missing: true, Invalid: condition.Problemf(missing, "Service %s has no port named %s", t.Service, t.Port)}
	case there > 0 && tcp == 0:
		return Attachment{Invalid: condition.Problemf(invalid, "Service %s: TLS needs a TCP port", t.Service)}
	case tcp < there:
		return Attachment{Warning: "; the policy has no effect on non-TCP ports"}
	}
	return Attachment{}
}
