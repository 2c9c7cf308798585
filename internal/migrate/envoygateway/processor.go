package envoygateway

import (
	"cmp"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
)

const (
	processorField = "spec.extProc[0]"

	// defaultMessageTimeout is Envoy's default, in milliseconds.
	defaultMessageTimeout int32 = 200
)

type extProc struct {
	backendCluster `json:",inline"`

	MessageTimeout *metav1.Duration `json:"messageTimeout"`
	FailOpen       bool             `json:"failOpen"`
	ShadowMode     bool             `json:"shadowMode"`
	StatusOnError  int              `json:"statusOnError"`
	Mode           struct {
		Request       *processingMode `json:"request"`
		Response      *processingMode `json:"response"`
		AllowOverride bool            `json:"allowModeOverride"`
	} `json:"processingMode"`
	Metadata raw `json:"metadata" unsupported:"a processor cannot read or write dynamic metadata"`
}

type processingMode struct {
	Body       string `json:"body"`
	Attributes raw    `json:"attributes" unsupported:"a processor gets no attributes"`
}

// convertProcessors returns the processor of a site, or nil if the site inherits it.
func (b *authBuilder) convertProcessors(list []extProc) *configv1.Processor {
	hasProcessor := func(e effective) bool { return len(specOf[extensionSpec](e).ExtProc) > 0 }
	switch {
	case len(list) == 1:
		return b.convertProcessor(list[0])
	case len(list) > 1:
		b.fail("spec.extProc", "a rule can have only one processor")
	case !b.merges && b.c.hasExtension(hasProcessor):
		return &configv1.Processor{Disabled: true}
	}
	return nil
}

func (b *authBuilder) convertProcessor(in extProc) *configv1.Processor {
	switch {
	case in.Mode.Request == nil && in.Mode.Response == nil:
		b.Info(processorField, "has no processingMode, so the service is never called")
		return &configv1.Processor{Disabled: true}
	case in.ShadowMode:
		b.Unsupported(processorField+".shadowMode", "Aether would obey the service, so the result does not call it")
		return &configv1.Processor{Disabled: true}
	case in.BackendRef == nil && len(in.BackendRefs) == 0:
		b.fail(processorField, "has no backendRefs")
		return nil
	case in.Mode.AllowOverride:
		b.fail(processorField+".processingMode.allowModeOverride", "a processor cannot ask for further parts of a request")
	}
	b.Differs(processorField, "the service cannot change the route, path, host, method, status or identity headers, and runs after authorization and rate limits")
	if in.StatusOnError != 0 && in.StatusOnError != 500 {
		b.Differs(processorField+".statusOnError", "requests get 500 while the service fails")
	}
	if b.at.Kind == object.Gateway || b.at.Kind == object.ListenerSet {
		b.Differs(processorField, "a rule that only redirects to HTTPS skips the service")
	}
	out := &configv1.Processor{FailOpen: in.FailOpen}
	out.BackendRef = b.endpoint(processorField, in.backendCluster, envoy.HTTP2)
	out.Request = b.convertMode("request", in.Mode.Request)
	out.Response = b.convertMode("response", in.Mode.Response)
	out.TimeoutMilliseconds = cmp.Or(b.milliseconds(processorField+".messageTimeout", in.MessageTimeout, bounds{1, 60000}), new(defaultMessageTimeout))
	return out
}

func (b *authBuilder) convertMode(direction string, in *processingMode) configv1.ProcessorMode {
	if in == nil {
		return configv1.ProcessNone
	}
	field := processorField + ".processingMode." + direction + ".body"
	switch in.Body {
	case "":
		return configv1.ProcessHeaders
	case "Streamed":
		b.Differs(field, "the service does not get the data of WebSockets and other upgrades")
		for _, g := range b.at.gateways {
			g.parameters.Spec.Backends.AllowStreamedProcessing = new(true)
		}
		return configv1.ProcessStreamedBody
	case "Buffered", "BufferedPartial":
		b.Differs(field, "a body above backends.requestBufferKiB of the GatewayParameters fails, and the service gets no Content-Length and no data of upgrades")
		return configv1.ProcessBufferedBody
	}
	b.fail(field, "%s has no equivalent", in.Body)
	return configv1.ProcessNone
}
