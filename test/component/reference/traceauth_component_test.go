//go:build component

package reference_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/component/reference"
)

// denial returns the status with which the generated AuthPolicies that a trace names deny a request, or 0. If
// the trace names the wrong policy, Envoy's response differs for some credentials.
func denial(in *analyze.Translation, result *trace.Result, q reference.Request) int {
	merged := 0 // the address list of merged policies comes before their authentication
	for _, p := range result.Policies {
		if !p.Restricts {
			continue
		}
		k, _ := object.ParseKey(p.Object)
		spec := in.Objects[k].(*configv1.AuthPolicy).Spec
		if strings.Contains(p.Omitted, "clientIP") {
			spec.ClientIP = nil
		}
		if strings.Contains(p.Omitted, "basic") || strings.Contains(p.Omitted, "jwt") {
			spec.Basic, spec.JWT = nil, nil
		}
		status := denialBy(spec, q)
		if spec.Binding && status != 0 {
			return status
		}
		merged = max(merged, status)
	}
	return merged
}

func denialBy(spec configv1.AuthPolicySpec, q reference.Request) int {
	const own = "127.0.0.0/8"
	if ip := spec.ClientIP; ip != nil && (slices.Contains(ip.Deny, own) || len(ip.Allow) > 0 && !slices.Contains(ip.Allow, own)) {
		return 403
	}
	if spec.JWT != nil {
		return 401
	}
	if spec.Basic != nil {
		credentials := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%s:%[1]s-password", spec.Basic.SecretRef.Name))
		if !slices.Contains(q.Headers, reference.Header{Name: "Authorization", Value: "Basic " + credentials}) {
			return 401
		}
	}
	return 0
}

func deniedResponse(status int, q reference.Request) observed {
	if slices.ContainsFunc(q.Headers, func(h reference.Header) bool {
		return h.Value == "application/grpc" || strings.HasPrefix(h.Value, "application/grpc+")
	}) {
		return observed{Outcome: "200", GRPCStatus: map[int]string{401: "16", 403: "PERMISSION_DENIED"}[status]}
	}
	return observed{Outcome: fmt.Sprint(status)}
}
