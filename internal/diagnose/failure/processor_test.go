package failure

import (
	"testing"

	"aether.io/aether/internal/model/outcome"
)

func TestProcessorFailures(t *testing.T) {
	for _, c := range []struct {
		status        int
		details, want string
	}{
		{500, "ext_proc_error_gRPC_error_14{no_healthy_upstream}", "processor is unreachable"},
		{503, "ext_proc_error_gRPC_error_12", "firewall is unavailable"},
		{504, "ext_proc_error_per-message_timeout_exceeded", "did not answer in time"},
		{500, "header_mutation_set_contains_invalid_character", "invalid headers"},
	} {
		var call Call
		call.Result = outcome.Result{Status: c.status, Caller: outcome.Reason{Details: c.details}}
		expect(t, c.details, Explain(call, Objects{}), ProcessorFailed, c.want)
	}
}
