// Package lastgood persists Envoy's last known good configuration, so that a proxy that restarts
// during a controller outage can serve it again.
//
// The store is an append-only file of checksummed records, each a complete transition between two good
// states. An update is recorded only after Envoy has ACKed or NACKed it.
package lastgood

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"unique"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Record is one transition. It holds the complete state of every resource it names.
type Record struct {
	Version   string
	Mark      resource.Watermark
	Resources []*resource.Resource // as the controller sent them
	Removed   []resource.Name
	Refused   []resource.Rejection // entries of Resources that Envoy rejected
	Fallback  []*resource.Resource // last accepted versions of the Resources that Envoy has not accepted
}

// IsZero reports whether the record is empty.
func (r Record) IsZero() bool { return r.Version == "" && len(r.Resources) == 0 && len(r.Removed) == 0 }

// Image is the state that results from applying records in order.
type Image struct {
	Version   string
	Mark      resource.Watermark
	Resources map[resource.Name]*resource.Resource
	Refused   map[resource.Name]resource.Rejection
	Fallback  map[resource.Name]*resource.Resource
}

// NewImage returns an empty Image.
func NewImage() *Image {
	return &Image{
		Resources: map[resource.Name]*resource.Resource{},
		Refused:   map[resource.Name]resource.Rejection{},
		Fallback:  map[resource.Name]*resource.Resource{},
	}
}

// IsZero reports whether the image is empty.
func (im *Image) IsZero() bool { return im.Version == "" && len(im.Resources) == 0 }

// Apply updates the image with r.
func (im *Image) Apply(r Record) {
	im.Version, im.Mark = r.Version, r.Mark
	forget := func(n resource.Name) {
		delete(im.Refused, n)
		delete(im.Fallback, n)
	}
	for _, n := range r.Removed {
		delete(im.Resources, n)
		forget(n)
	}
	for _, res := range r.Resources {
		im.Resources[res.Name] = res
		forget(res.Name)
	}
	for _, f := range r.Refused {
		im.Refused[f.Name] = f
	}
	for _, res := range r.Fallback {
		im.Fallback[res.Name] = res
	}
}

// Record returns a single record that recreates the image. Its lists are sorted.
func (im *Image) Record() Record {
	byName := func(a, b *resource.Resource) int { return a.Compare(b.Name) }
	return Record{
		Version:   im.Version,
		Mark:      im.Mark,
		Resources: slices.SortedFunc(maps.Values(im.Resources), byName),
		Refused:   slices.SortedFunc(maps.Values(im.Refused), func(a, b resource.Rejection) int { return a.Compare(b.Name) }),
		Fallback:  slices.SortedFunc(maps.Values(im.Fallback), byName),
	}
}

// messages returns the three messages that a record is stored as: the changes, the fallbacks and the NACK details.
func (r Record) messages() []proto.Message {
	step := &discoveryv1.Snapshot{
		Version:   r.Version,
		Watermark: &discoveryv1.Watermark{Epoch: r.Mark.Epoch, Positions: r.Mark.Positions},
		Resources: toProto(r.Resources),
	}
	for _, n := range r.Removed {
		step.Removed = append(step.Removed, &discoveryv1.ResourceName{TypeUrl: n.TypeURL, Name: n.Name})
	}
	reasons := &discoveryv1.Nack{}
	for _, f := range r.Refused {
		reasons.Errors = append(reasons.Errors, &discoveryv1.ResourceError{TypeUrl: f.TypeURL, Name: f.Name.Name, Detail: f.Detail})
	}
	return []proto.Message{step, &discoveryv1.Snapshot{Resources: toProto(r.Fallback)}, reasons}
}

func decode(data []byte) (Record, error) {
	var step, fallback discoveryv1.Snapshot
	var reasons discoveryv1.Nack
	in := bytes.NewReader(data)
	opts := protodelim.UnmarshalOptions{MaxSize: -1}
	for _, m := range []proto.Message{&step, &fallback, &reasons} {
		if err := opts.UnmarshalFrom(in, m); err != nil {
			return Record{}, fmt.Errorf("decode record: %w", err)
		}
	}
	r := Record{
		Version: step.GetVersion(),
		Mark:    resource.Watermark{Epoch: step.GetWatermark().GetEpoch(), Positions: step.GetWatermark().GetPositions()},
	}
	var err error
	if r.Resources, err = fromProto(step.GetResources()); err != nil {
		return Record{}, err
	}
	if r.Fallback, err = fromProto(fallback.GetResources()); err != nil {
		return Record{}, err
	}
	for _, n := range step.GetRemoved() {
		r.Removed = append(r.Removed, resource.Name{TypeURL: n.GetTypeUrl(), Name: n.GetName()})
	}
	content := make(map[resource.Name]resource.Hash, len(r.Resources))
	for _, res := range r.Resources {
		content[res.Name] = res.Hash
	}
	for _, e := range reasons.GetErrors() {
		n := resource.Name{TypeURL: e.GetTypeUrl(), Name: e.GetName()}
		h, ok := content[n]
		if !ok {
			return Record{}, fmt.Errorf("decode record: rejected resource %s is not in the record", n)
		}
		r.Refused = append(r.Refused, resource.Rejection{Name: n, Hash: h, Detail: e.GetDetail()})
	}
	return r, nil
}

func toProto(rs []*resource.Resource) []*discoveryv1.Resource {
	out := make([]*discoveryv1.Resource, 0, len(rs))
	for _, r := range rs {
		p := &discoveryv1.Resource{TypeUrl: r.TypeURL, Name: r.Name.Name, Hash: r.Hash[:], Payload: r.Payload}
		for _, k := range r.Origin {
			p.Origin = append(p.Origin, k.String())
		}
		out = append(out, p)
	}
	return out
}

func fromProto(ps []*discoveryv1.Resource) ([]*resource.Resource, error) {
	out := make([]*resource.Resource, 0, len(ps))
	for _, p := range ps {
		name := resource.Name{TypeURL: unique.Make(p.GetTypeUrl()).Value(), Name: p.GetName()} // resources share the type's string
		r := &resource.Resource{Name: name, Payload: p.GetPayload()}
		if copy(r.Hash[:], p.GetHash()) != len(r.Hash) {
			return nil, fmt.Errorf("decode record: %s: hash is only %d bytes long", r.Name, len(p.GetHash()))
		}
		for _, o := range p.GetOrigin() {
			k, err := object.ParseKey(o)
			if err != nil {
				return nil, fmt.Errorf("decode record: %s: %w", r.Name, err)
			}
			r.Origin = append(r.Origin, k)
		}
		out = append(out, r)
	}
	return out, nil
}
