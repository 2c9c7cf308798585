package failure

// byProcessor explains the errors of Envoy's ext_proc filter. The firewall uses that filter too, with the status 503.
func (q inquiry) byProcessor() Explanation {
	switch r := q.reason; {
	case r.Mentions("header_mutation_"):
		return certain(ProcessorFailed, "the route's processor sent invalid headers (%s)", r.Details).withFix("correct the processor")
	case !r.Mentions("ext_proc_error", "ext_proc_stream_error", "ext_proc_grpc_error", "spurious_message"):
		return Explanation{}
	case r.Mentions("per-message_timeout"):
		return certain(ProcessorFailed, "the route's processor or firewall did not answer in time").
			withFix("check the processor, or raise timeoutMilliseconds in the InspectionPolicy: %s", q.traceCommand())
	case q.Result.Status == 503 || q.Result.GRPCStatus == "UNAVAILABLE":
		return certain(ProcessorFailed, "the proxy's firewall is unavailable").withFix("see the log of the container aether-proxy, and upgrade proxies older than 0.4.0")
	}
	return certain(ProcessorFailed, "the route's processor is unreachable or failed (%s)", q.reason.Details).
		withFix("check the InspectionPolicy's status, and that its Service has ready pods that speak gRPC: %s", q.traceCommand())
}
