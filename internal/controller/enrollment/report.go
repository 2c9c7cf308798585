package enrollment

import (
	"context"
	"errors"
	"regexp"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
)

// ReasonNotMeshed is the reason of the Event for a condition that becomes False or Unknown. The note holds the
// agent's reason, because Event reasons are metric labels.
const ReasonNotMeshed = "NotMeshed"

var validReason = regexp.MustCompile(`^[A-Z][A-Za-z0-9]{0,63}$`)

// Condition is the content of a pod's Meshed condition. The zero value means that the pod has none.
type Condition struct {
	Meshed          bool // peers use mutual TLS
	Reason, Message string
	SandboxIPs      mesh.SandboxIPs // stored in a second condition, by the same write
}

func conditionOf(pod *corev1.Pod) Condition {
	c := mesh.ConditionOf(pod)
	if c == nil {
		return Condition{}
	}
	return Condition{Meshed: mesh.IsEnrolled(pod), Reason: c.Reason, Message: c.Message, SandboxIPs: mesh.SandboxIPsOf(pod)}
}

// Report handles the ReportWorkload RPC.
func (s *Service) Report(ctx context.Context, caller fleet.Peer, req *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error) {
	if req.GetAgentTerminating() || req.GetAgentDraining() {
		return s.reportTermination(ctx, caller, req.GetAgentDraining())
	}
	err := s.handle(ctx, "ReportWorkload", caller, req.GetPod(), func(pod *corev1.Pod) error {
		want, err := s.admit(pod, req)
		if err != nil {
			return err
		}
		switch changed, err := s.c.Conditions.Set(ctx, pod, want); {
		case errors.Is(err, ErrGone):
			return status.Error(codes.NotFound, err.Error())
		case err != nil:
			return status.Error(codes.Unavailable, err.Error())
		case changed:
			s.logFor(caller, req.GetPod()).InfoContext(ctx, "pod enrollment changed", logkey.State, want.state(), logkey.Reason, want.Reason)
			s.recordEvent(pod, want)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &discoveryv1.ReportWorkloadResponse{}, nil
}

// admit validates the requested condition. Removal is always allowed. A pod that does not belong in the
// mesh cannot gain the condition, but it can report a failure to leave.
func (s *Service) admit(pod *corev1.Pod, req *discoveryv1.ReportWorkloadRequest) (Condition, error) {
	want := Condition{Meshed: req.GetMeshed(), Reason: req.GetReason(), Message: truncate(req.GetMessage(), mesh.MaxConditionMessage)}
	switch {
	case want.Reason == "" && !want.Meshed:
		return Condition{}, nil
	case !validReason.MatchString(want.Reason):
		return want, status.Error(codes.InvalidArgument, "reason must be a CamelCase word of 1 to 64 letters and digits")
	case want.Meshed:
		ips, err := mesh.ParseSandboxIPs(req.GetSandboxIps())
		if err != nil {
			return want, status.Errorf(codes.InvalidArgument, "sandbox_ips: %v", err)
		}
		want.SandboxIPs = ips
		_, err = s.identityOf(pod)
		return want, err
	case mesh.ConditionOf(pod) == nil:
		return want, s.checkBelongs(pod)
	}
	return want, nil
}

// recordEvent warns of a new condition that means that the pod was or is unprotected.
func (s *Service) recordEvent(pod *corev1.Pod, c Condition) {
	about := reference(pod)
	switch {
	case c.Meshed && c.Reason == mesh.ReasonEnrolledWhileRunning:
		s.c.Warn(about, c.Reason, "the pod joined the mesh while running; its traffic was not protected until now, and connections that are already open stay unencrypted")
	case c.state() == corev1.ConditionUnknown:
		s.c.Warn(about, ReasonNotMeshed, "the pod may be outside the mesh: "+c.Reason+": "+c.Message)
	case !c.Meshed && c.Reason != "":
		s.c.Warn(about, ReasonNotMeshed, strings.TrimSuffix("the pod is not in the mesh: "+c.Reason+": "+c.Message, ": "))
	}
}

// state returns the status of the condition, or "Removed".
func (c Condition) state() corev1.ConditionStatus {
	switch {
	case c.Reason == "":
		return "Removed"
	case c.Meshed && c.Reason == mesh.ReasonUnconfirmed:
		return corev1.ConditionUnknown
	case c.Meshed:
		return corev1.ConditionTrue
	}
	return corev1.ConditionFalse
}

// truncate returns at most limit bytes of text, without splitting a character.
func truncate(text string, limit int) string {
	return strings.ToValidUTF8(text[:min(len(text), limit)], "")
}
