package envoygateway

import (
	"encoding/json"
	"math"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// raw is the type of a field whose value is not converted, or is decoded later.
type raw = json.RawMessage

func equal[T any](a, b T) bool { return equality.Semantic.DeepEqual(a, b) }

// unlessZero returns nil for a zero value, which keeps it out of the result.
func unlessZero[T any](value T) *T {
	var zero T
	if equal(value, zero) {
		return nil
	}
	return &value
}

// bounds is the range of a field in Aether.
type bounds struct{ low, high int64 }

// clamp returns the nearest number of units that Aether accepts, and reports a change.
func (s *source) clamp(field string, value, unit int64, unitName string, b bounds) *int32 {
	n := min(max((value+unit-1)/unit, b.low), b.high)
	if n*unit != value {
		s.Differs(field, "becomes %d%s, the nearest value that Aether accepts", n, unitName)
	}
	return new(int32(n))
}

func (s *source) count(field string, value *int64, b bounds) *int32 {
	if value == nil {
		return nil
	}
	return s.clamp(field, *value, 1, "", b)
}

func (s *source) kibibytes(field string, size *resource.Quantity, b bounds) *int32 {
	if size == nil {
		return nil
	}
	return s.clamp(field, size.Value(), 1024, " KiB", b)
}

func (s *source) seconds(field string, d *metav1.Duration, b bounds) *int32 {
	if d == nil {
		return nil
	}
	return s.clamp(field, d.Milliseconds(), 1000, " s", b)
}

func (s *source) milliseconds(field string, d *metav1.Duration, b bounds) *int32 {
	if d == nil {
		return nil
	}
	return s.clamp(field, d.Milliseconds(), 1, " ms", b)
}

// weekSeconds is the longest idle timeout of GatewayParameters.
const weekSeconds = 7 * 24 * 60 * 60

type keepalive struct {
	Probes   *int64           `json:"probes"`
	IdleTime *metav1.Duration `json:"idleTime"`
	Interval *metav1.Duration `json:"interval"`
}

func (s *source) keepalive(k *keepalive) *configv1.TCPKeepalive {
	if k == nil {
		return nil
	}
	if k.Probes == nil || k.IdleTime == nil || k.Interval == nil {
		s.Differs("spec.tcpKeepalive", "unset values default to 3 probes, 10 s apart, after 60 s, instead of the kernel's")
	}
	return &configv1.TCPKeepalive{
		Probes:          s.count("spec.tcpKeepalive.probes", k.Probes, bounds{1, math.MaxInt8}),
		IdleSeconds:     s.seconds("spec.tcpKeepalive.idleTime", k.IdleTime, bounds{1, math.MaxInt16}),
		IntervalSeconds: s.seconds("spec.tcpKeepalive.interval", k.Interval, bounds{1, math.MaxInt16}),
	}
}

type http2Settings struct {
	StreamWindow         *resource.Quantity `json:"initialStreamWindowSize"`
	ConnectionWindow     *resource.Quantity `json:"initialConnectionWindowSize"`
	MaxConcurrentStreams raw                `json:"maxConcurrentStreams" ignored:"Aether sets its own limit on the streams of a connection"`
	ConnectionKeepalive  raw                `json:"connectionKeepalive" differs:"Aether has no setting for HTTP/2 pings"`
}

func (s *source) windows(h http2Settings) *configv1.HTTP2Windows {
	return unlessZero(configv1.HTTP2Windows{
		StreamWindowKiB:     s.kibibytes("spec.http2.initialStreamWindowSize", h.StreamWindow, bounds{64, 65536}),
		ConnectionWindowKiB: s.kibibytes("spec.http2.initialConnectionWindowSize", h.ConnectionWindow, bounds{64, 262144}),
	})
}
