package envoy

import (
	"math"

	runtimev3 "github.com/envoyproxy/go-control-plane/envoy/service/runtime/v3"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/resource"
)

// RuntimeName is the name of the runtime layer and its RTDS resource.
const RuntimeName = wire.RuntimeLayer

// Validate returns an *InvalidError if the runtime layer has an invalid name or value.
func (r Runtime) Validate() error { return withOrigin(r.Origin, within("runtime", r.check())) }

func (r Runtime) check() error {
	for table, log := range r.AccessLogs {
		if err := check.Table(table); err != nil {
			return within("access log "+table, err)
		}
		if log.SuccessSample > 100 {
			return invalid("access log "+table+": success sample", "%d: must be between 0 and 100", log.SuccessSample)
		}
	}
	for table, share := range r.Traces {
		if err := check.Table(table); err != nil {
			return within("traces of "+table, err)
		}
		if !(share >= 0 && share <= 1) {
			return invalid("traces of "+table, "%v: must be between 0 and 1", share)
		}
	}
	for table := range r.PodStats {
		if err := check.Table(table); err != nil {
			return within("pod statistics of "+table, err)
		}
	}
	for name := range r.Connections {
		if err := check.Name(name); err != nil {
			return within("connections of "+name, err)
		}
	}
	return nil
}

func onOff(on bool) *structpb.Value {
	if on {
		return structpb.NewNumberValue(100)
	}
	return structpb.NewNumberValue(0)
}

// connectionLimit returns Envoy's runtime key for a listener's connection limit. Dots and slashes in
// the name need no escaping. Envoy immediately closes connections above the limit.
func connectionLimit(listener string) string {
	return "envoy.resource_limits.listener." + listener + ".connection_limit"
}

// Resource encodes the layer as RuntimeName. Tables that it does not list have access logs, tracing
// and per-pod metrics disabled.
func (r Runtime) Resource() (*resource.Resource, error) {
	if err := r.Validate(); err != nil {
		return nil, err
	}
	layer := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for table, log := range r.AccessLogs {
		layer.Fields[hcm.AccessLogEnabled+table] = onOff(log.Enabled)
		layer.Fields[hcm.AccessLogSuccess+table] = structpb.NewNumberValue(float64(log.SuccessSample))
	}
	for table, share := range r.Traces {
		layer.Fields[hcm.TraceSample+table] = structpb.NewStructValue(&structpb.Struct{Fields: map[string]*structpb.Value{
			"numerator":   structpb.NewNumberValue(math.Round(share * 1e6)),
			"denominator": structpb.NewStringValue("MILLION"),
		}})
	}
	for namespace, on := range r.JoinTraces {
		layer.Fields[hcm.TraceEnabled+namespace] = onOff(on)
	}
	for table, on := range r.PodStats {
		layer.Fields[hcm.PodStats+table] = onOff(on)
	}
	for key, open := range r.Gates {
		layer.Fields[key] = onOff(open)
	}
	for listener, limit := range r.Connections {
		layer.Fields[connectionLimit(listener)] = structpb.NewNumberValue(float64(limit))
	}
	return encode(RuntimeName, &runtimev3.Runtime{Name: RuntimeName, Layer: layer}, r.Origin)
}
