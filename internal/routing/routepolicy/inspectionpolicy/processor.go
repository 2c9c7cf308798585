package inspectionpolicy

import (
	"cmp"
	"time"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/processor"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/routepolicy"
)

const (
	backendPath                = "spec.processor.backendRef"
	defaultTimeoutMilliseconds = 2000
)

func addProcessor(e *routepolicy.Effect, spec *configv1.Processor, env routepolicy.Env) {
	cluster, problem := env.Backend(spec.BackendRef, envoy.HTTP2)
	if !problem.IsZero() {
		problem = condition.Problem{Reason: problem.Reason, Message: backendPath + ": " + problem.Message, Field: backendPath}
		if spec.FailOpen {
			problem.Message += "; requests pass without the processor"
			e.OptionalRefs = problem
		} else {
			e.Refs = problem
		}
		return
	}
	limits := env.Limits()
	s := &processor.Settings{
		Cluster: cluster, Authority: env.Authority(spec.BackendRef), FailOpen: spec.FailOpen,
		Timeout:    time.Duration(ptr.Deref(spec.TimeoutMilliseconds, defaultTimeoutMilliseconds)) * time.Millisecond,
		BodyBuffer: max(limits.BodyBuffer, env.RequestBuffer()), Identity: limits.Identity,
	}
	s.Request = mode(e, env, "spec.processor.request", cmp.Or(spec.Request, configv1.ProcessHeaders))
	s.Response = mode(e, env, "spec.processor.response", cmp.Or(spec.Response, configv1.ProcessNone))
	e.Inspection.Processor = s
	if !spec.FailOpen {
		e.Required = []string{"processor"}
	}
}

func mode(e *routepolicy.Effect, env routepolicy.Env, path string, name configv1.ProcessorMode) processor.Mode {
	m, known := map[configv1.ProcessorMode]processor.Mode{
		configv1.ProcessNone: processor.None, configv1.ProcessHeaders: processor.Headers,
		configv1.ProcessBufferedBody: processor.BufferedBody, configv1.ProcessStreamedBody: processor.StreamedBody,
	}[name]
	if !known {
		reject(e, path, "%q is unknown", name)
	}
	if m == processor.StreamedBody && !env.Limits().StreamedProcessing {
		reject(e, path, "StreamedBody is not allowed; set spec.backends.allowStreamedProcessing to true in the GatewayParameters of Gateway %s, and not to false in those of its class", env.Gateway())
	}
	return m
}
