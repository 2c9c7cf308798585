package bootstrap

import (
	"strconv"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	overloadv3 "github.com/envoyproxy/go-control-plane/envoy/config/overload/v3"
	heapv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/resource_monitors/fixed_heap/v3"

	"aether.io/aether/internal/envoy/wire"
)

// StreamHeapKey is the runtime key with which aether-proxy makes Envoy reset its largest HTTP/2 streams, and nothing else.
const StreamHeapKey = "aether.stream_heap"

// streamHeapScale stretches the range of the trigger, so that the heap stays in its first eighth. Envoy then
// resets only the largest size class.
const streamHeapScale = 100

// StreamHeapValue returns the value of StreamHeapKey for resets until the heap is down to a size in bytes.
func StreamHeapValue(heap int64) string { return strconv.FormatInt(max(heap, 1)*streamHeapScale, 10) }

func streamHeapMonitor(p *wire.Packer) *overloadv3.ResourceMonitor {
	const unlimited = 1 << 52
	limit := &corev3.RuntimeUInt64{DefaultValue: unlimited, RuntimeKey: StreamHeapKey}
	return monitor(StreamHeapKey, p.Pack(&heapv3.FixedHeapConfig{MaxHeapSizeBytesRuntime: limit}))
}

func streamHeapTrigger() *overloadv3.Trigger {
	return &overloadv3.Trigger{Name: StreamHeapKey, TriggerOneof: &overloadv3.Trigger_Scaled{
		Scaled: &overloadv3.ScaledTrigger{ScalingThreshold: 1.0 / streamHeapScale, SaturationThreshold: 1},
	}}
}
