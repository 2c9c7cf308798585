package fleet

import (
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/abridge"
)

// Cause explains why exported telemetry does not reach the collector. The zero value means no failure.
type Cause struct {
	Reason string // a reason of the TelemetryDelivered condition
	Text   string // describes the collector's failure
}

// String encodes the cause for the Reason field of a [Check].
func (c Cause) String() string { return c.Reason + ": " + c.Text }

// MaxCauseText limits the length of a cause's text in bytes, because it comes from a proxy.
const MaxCauseText = 200

// ParseCause parses the Reason field of a failed [Check]. A string without a known reason prefix becomes
// the text of a CollectorRefuses cause.
func ParseCause(reason string) Cause {
	known := []string{
		configv1.MeshConfigReasonCollectorCAMissing, configv1.MeshConfigReasonCollectorNotVerified, configv1.MeshConfigReasonCollectorUnreachable,
		configv1.MeshConfigReasonCollectorRefuses, configv1.MeshConfigReasonCollectorNotAnswering, configv1.MeshConfigReasonCollectorOverloaded,
	}
	c := Cause{Reason: configv1.MeshConfigReasonCollectorRefuses, Text: reason}
	if first, rest, found := strings.Cut(reason, ": "); found && slices.Contains(known, first) {
		c = Cause{first, rest}
	}
	c.Text = abridge.Text(c.Text, MaxCauseText)
	return c
}
