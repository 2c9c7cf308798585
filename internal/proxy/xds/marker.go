package xds

import (
	"context"
	"log/slog"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// markerKey is set in the admin layer of Envoy's runtime once Envoy has a complete configuration. The marker lasts
// as long as that Envoy, so it tells a later process that Envoy serves, even if the store is lost. Envoy's own state
// cannot: it is live after the first response of each kind, and a configuration can need several.
const markerKey = "aether.configured"

// marker is what the loop knows about the marker of the connected Envoy.
type marker int

const (
	markerUnknown marker = iota
	markerAbsent
	markerSet
)

// markerCall is the admin request that a poll makes for the marker.
type markerCall int

const (
	skipMarker markerCall = iota
	readMarker
	writeMarker
)

// do makes the request, and returns the state of the marker afterward.
func (c markerCall) do(ctx context.Context, admin *envoyadmin.Client) (marker, error) {
	switch c {
	case readMarker:
		value, err := admin.Runtime(ctx, markerKey)
		if value == "" {
			return markerAbsent, err
		}
		return markerSet, err
	case writeMarker:
		return markerSet, admin.SetRuntime(ctx, markerKey, "true")
	default:
		return markerUnknown, nil
	}
}

// dueMarkerCall returns the request that the next poll must make.
func (l *loop) dueMarkerCall() markerCall {
	switch {
	case l.stream == nil || l.cfg.AdminSocket == "" || l.marker == markerSet:
		return skipMarker
	case l.current.Configured:
		return writeMarker
	case l.marker == markerUnknown && l.tracker.Withholding():
		return readMarker
	}
	return skipMarker
}

// handleMarker records the result of a poll's request. A result from an earlier stream may describe another Envoy.
func (l *loop) handleMarker(ctx context.Context, v pollResult) {
	if v.request.marker == skipMarker || v.request.stream != l.stream {
		return
	}
	if v.markerErr != nil && !l.markerFailing {
		l.log.LogAttrs(ctx, slog.LevelWarn, "cannot read or set the runtime key that marks Envoy as configured; retrying", slog.Any(logkey.Error, v.markerErr))
	}
	l.markerFailing = v.markerErr != nil
	if v.markerErr != nil {
		return
	}
	l.marker = v.marker
	if l.marker == markerAbsent {
		l.log.LogAttrs(ctx, slog.LevelDebug, "envoy has no complete configuration")
	}
}

// followMarker counts an Envoy as configured if it keeps a complete configuration from an earlier process. It also
// starts the poll that reads or sets the marker.
func (l *loop) followMarker() {
	l.current.Inherited = l.stream != nil && l.marker == markerSet && l.tracker.Withholding()
	l.current.Configured = l.current.Configured || l.current.Inherited
	if l.dueMarkerCall() != skipMarker && !l.repollScheduled {
		l.startPoll()
	}
}
