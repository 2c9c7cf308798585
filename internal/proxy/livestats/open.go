package livestats

import (
	"context"
	"fmt"
	"strconv"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
)

// OpenStreams returns the inbound TCP connections of the pods of a node's Envoy. It fails if Envoy may have
// omitted some.
func OpenStreams(ctx context.Context, envoy Envoy) ([]mesh.OpenStream, error) {
	families, err := envoy.Families(ctx, `^`+hcm.LivePrefix+`\.`+hcm.OpenStreams)
	if err != nil {
		return nil, err
	}
	var open []mesh.OpenStream
	for _, f := range families {
		if len(f.GetMetric()) >= hcm.MaxOpenStreams {
			return nil, fmt.Errorf("the node has %d or more combinations of pod, caller and port", hcm.MaxOpenStreams)
		}
		for _, m := range f.GetMetric() {
			t := tags{}
			for _, l := range m.GetLabel() {
				t[l.GetName()] = l.GetValue()
			}
			if m.GetGauge().GetValue() > 0 {
				port, _ := strconv.ParseUint(t[hcm.TagPort], 10, 16) // Envoy has dialed it
				open = append(open, mesh.OpenStream{Namespace: t[hcm.TagNamespace], Pod: t[hcm.TagPod], Chain: t[hcm.TagChain], Caller: t[hcm.TagPeer], Port: uint32(port)})
			}
		}
	}
	return open, nil
}
