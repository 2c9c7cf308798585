package bootstrap

import (
	"errors"
	"fmt"
	"time"

	bootstrapv3 "github.com/envoyproxy/go-control-plane/envoy/config/bootstrap/v3"
	overloadv3 "github.com/envoyproxy/go-control-plane/envoy/config/overload/v3"
	connectionsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/resource_monitors/downstream_connections/v3"
	heapv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/resource_monitors/fixed_heap/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// DefaultMaxConnections is the highest connection limit for a Config whose MaxConnections is 0.
const DefaultMaxConnections = 50000

const (
	connectionMonitor = "envoy.resource_monitors.global_downstream_max_connections"
	// The cgroup monitor is unsuitable, because it counts the page cache (ADR 0041).
	heapMonitor = "envoy.resource_monitors.fixed_heap"

	actionPrefix    = "envoy.overload_actions."
	shedPointPrefix = "envoy.load_shed_points."

	// connectionBytes is the approximate cost of an idle TLS connection.
	connectionBytes = 20 << 10
	// reservedBytes is the memory outside the heap that does not grow with load.
	reservedBytes = 24 << 20
	// heapRefresh is short, because uploads can fill buffers at the speed of the network. It is a multiple of the
	// common kernel tick of 4 ms. Envoy's timers read a clock of that resolution, and at 25 ms wake up three times as often.
	heapRefresh = 24 * time.Millisecond
	// smallestStreamLog2 is the first of Envoy's eight size classes of HTTP/2 streams. The last then includes every
	// stalled stream, so that those are reset before other requests are refused.
	smallestStreamLog2 = 11

	minMeshHeadroom = 2000 // connections
)

// Stages of an overload, as fractions of the heap budget.
const (
	reclaimAt = 0.75 // release free memory and start to shorten idle timeouts
	resetAt   = 0.80 // start to reset the largest streams
	refuseAt  = 0.90 // refuse new connections and requests
	abortAt   = 0.95 // close connections that send more data
)

// CheckMemoryLimit rejects a Config.MemoryLimit that is too low for Envoy to serve anything.
func CheckMemoryLimit(limit uint64) error {
	if limit > 0 && limit < reservedBytes {
		return fmt.Errorf("%d bytes is too little for Envoy: use at least %d MiB", limit, reservedBytes>>20)
	}
	return nil
}

// heapBudget leaves a fifth of the limit for kernel socket memory, fragmentation and growth between
// two measurements.
func (c Config) heapBudget() uint64 {
	return c.MemoryLimit/5*4 - min(reservedBytes, c.MemoryLimit/5)
}

// connectionLimit bounds file descriptors and kernel memory, which the heap monitor cannot see.
func (c Config) connectionLimit() uint64 {
	switch {
	case c.MaxConnections > 0:
		return min(c.MaxConnections, 1<<31)
	case c.MemoryLimit > 0:
		return min(c.MemoryLimit/connectionBytes, DefaultMaxConnections)
	}
	return DefaultMaxConnections
}

// Limits holds the limits within which a proxy or an agent keeps its Envoy. Zero means none.
type Limits struct {
	Memory      int64 // bytes of heap and kernel buffers together
	Heap        int64 // bytes of heap at which Envoy refuses connections
	Connections int64
}

// Limits returns the limits that follow from MemoryLimit and MaxConnections.
func (c Config) Limits() Limits {
	return Limits{
		Memory: int64(c.MemoryLimit - min(reservedBytes, c.MemoryLimit/5) - c.MemoryLimit/20),
		Heap:   int64(refuseAt * float64(c.heapBudget())), Connections: int64(c.connectionLimit()),
	}
}

// refuseConnectionsAt returns the number of connections at which Envoy refuses more from any client. In the
// mesh it is only a fallback, and leaves the agent time to close those of the heaviest namespace.
func (c Config) refuseConnectionsAt() int64 {
	limit := int64(c.connectionLimit())
	if c.Mesh {
		limit += max(limit/4, minMeshHeadroom)
	}
	return limit
}

// allocator makes tcmalloc return free memory to the kernel before it grows beyond the budget. It also does
// so continuously, because the kernel's socket buffers need the same memory. Without a limit, that returns the
// memory that large updates leave behind.
func (c Config) allocator() *bootstrapv3.MemoryAllocatorManager {
	if c.MemoryLimit == 0 {
		const bytesPerSecond = 8 << 20
		return &bootstrapv3.MemoryAllocatorManager{BytesToRelease: bytesPerSecond}
	}
	return &bootstrapv3.MemoryAllocatorManager{
		SoftMemoryLimitBytes: wrapperspb.UInt64(c.heapBudget()),
		BytesToRelease:       c.MemoryLimit / 100, // per second
	}
}

// overloadManager limits connections and, given a memory limit, sheds load as the heap fills.
func (c Config) overloadManager() (*overloadv3.OverloadManager, error) {
	connections, err := wire.Pack(&connectionsv3.DownstreamConnectionsConfig{MaxActiveDownstreamConnections: c.refuseConnectionsAt()})
	if err != nil {
		return nil, err
	}
	monitors := []*overloadv3.ResourceMonitor{monitor(connectionMonitor, connections)}
	if c.MemoryLimit == 0 {
		return &overloadv3.OverloadManager{ResourceMonitors: monitors}, nil
	}
	heap, heapErr := wire.Pack(&heapv3.FixedHeapConfig{MaxHeapSizeBytes: c.heapBudget()})
	shrink, shrinkErr := wire.Pack(&overloadv3.ShrinkHeapConfig{
		TimerInterval: durationpb.New(time.Second), MaxUnfreedMemoryBytes: wrapperspb.UInt64(c.heapBudget() / 20),
	})
	timers, timersErr := wire.Pack(&overloadv3.ScaleTimersOverloadActionConfig{TimerScaleFactors: []*overloadv3.ScaleTimersOverloadActionConfig_ScaleTimer{
		shorten(overloadv3.ScaleTimersOverloadActionConfig_HTTP_DOWNSTREAM_CONNECTION_IDLE, 2*time.Second),
		shorten(overloadv3.ScaleTimersOverloadActionConfig_TRANSPORT_SOCKET_CONNECT, 2*time.Second),
		shorten(overloadv3.ScaleTimersOverloadActionConfig_HTTP_DOWNSTREAM_STREAM_IDLE, 10*time.Second),
		shorten(overloadv3.ScaleTimersOverloadActionConfig_HTTP_DOWNSTREAM_STREAM_FLUSH, 10*time.Second),
	}})
	monitors = append(monitors, monitor(heapMonitor, heap))
	resets := between(resetAt, 1)
	var p wire.Packer
	if !c.Mesh { // there, the peer of an HTTP/2 stream has HTTP/2 too, so no data waits in a socket
		monitors = append(monitors, streamHeapMonitor(&p))
		resets = append(resets, streamHeapTrigger())
	}
	return &overloadv3.OverloadManager{
		RefreshInterval:     durationpb.New(heapRefresh),
		ResourceMonitors:    monitors,
		BufferFactoryConfig: &overloadv3.BufferFactoryConfig{MinimumAccountToTrackPowerOfTwo: smallestStreamLog2},
		Actions: []*overloadv3.OverloadAction{
			{Name: actionPrefix + "shrink_heap", Triggers: above(reclaimAt), TypedConfig: shrink},
			// Timeouts are shortest whenever requests are refused, so idle clients cannot prolong that.
			{Name: actionPrefix + "reduce_timeouts", Triggers: between(reclaimAt, refuseAt), TypedConfig: timers},
			// Envoy includes one more size class at each eighth of the range, and stops resetting at its end.
			{Name: actionPrefix + "reset_high_memory_stream", Triggers: resets},
			{Name: actionPrefix + "disable_http_keepalive", Triggers: above(refuseAt)},
			{Name: actionPrefix + "stop_accepting_requests", Triggers: above(refuseAt)},
		},
		LoadshedPoints: []*overloadv3.LoadShedPoint{
			// The action reject_incoming_connections would also reject probes.
			{Name: shedPointPrefix + "tcp_listener_accept", Triggers: above(refuseAt)},
			// Requests that were admitted earlier keep filling their retry buffers, which no action stops.
			{Name: shedPointPrefix + "http1_server_abort_dispatch", Triggers: above(abortAt)},
			{Name: shedPointPrefix + "http2_server_go_away_and_close_on_dispatch", Triggers: above(abortAt)},
			{Name: shedPointPrefix + "http3_server_go_away_and_close_on_dispatch", Triggers: above(abortAt)},
		},
	}, errors.Join(heapErr, shrinkErr, timersErr, p.Err())
}

func monitor(name string, config *anypb.Any) *overloadv3.ResourceMonitor {
	return &overloadv3.ResourceMonitor{Name: name, ConfigType: &overloadv3.ResourceMonitor_TypedConfig{TypedConfig: config}}
}

func above(pressure float64) []*overloadv3.Trigger {
	return []*overloadv3.Trigger{{Name: heapMonitor, TriggerOneof: &overloadv3.Trigger_Threshold{
		Threshold: &overloadv3.ThresholdTrigger{Value: pressure},
	}}}
}

func between(start, full float64) []*overloadv3.Trigger {
	return []*overloadv3.Trigger{{Name: heapMonitor, TriggerOneof: &overloadv3.Trigger_Scaled{
		Scaled: &overloadv3.ScaledTrigger{ScalingThreshold: start, SaturationThreshold: full},
	}}}
}

func shorten(timer overloadv3.ScaleTimersOverloadActionConfig_TimerType, to time.Duration) *overloadv3.ScaleTimersOverloadActionConfig_ScaleTimer {
	return &overloadv3.ScaleTimersOverloadActionConfig_ScaleTimer{
		Timer: timer, OverloadAdjust: &overloadv3.ScaleTimersOverloadActionConfig_ScaleTimer_MinTimeout{MinTimeout: durationpb.New(to)},
	}
}
