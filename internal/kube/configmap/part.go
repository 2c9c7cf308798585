package configmap

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
)

// ErrConflict means that the ConfigMap was modified or deleted after it was read.
var ErrConflict = errors.New("the ConfigMap was modified concurrently")

// Part manages a subset of a ConfigMap's entries. Ownership depends only on the key, not on who wrote
// the entry. Other entries are left unchanged.
type Part struct {
	*Map
	owns func(key string) bool
}

// State is a snapshot of a Part. The zero value represents a missing ConfigMap.
type State struct {
	Text map[string]string // the owned entries
	// BinaryKeys lists the owned keys found in binaryData, sorted. They are never read, and the API server
	// rejects a data entry with the same key until they are removed.
	BinaryKeys   []string
	ForeignBytes int    // total bytes of the keys and values that are not owned
	Version      string // resourceVersion; empty if the ConfigMap does not exist
	UID          types.UID
}

// NewPart validates c and returns a Part that manages the keys for which owns returns true.
func NewPart(c Config, owns func(key string) bool) (*Part, error) {
	if owns == nil {
		return nil, errors.New("ConfigMap part needs a function that selects its keys")
	}
	m, err := New(c)
	if err != nil {
		return nil, err
	}
	return &Part{m, owns}, nil
}

// StateOf extracts the Part's state from m. It does not retain m.
func (p *Part) StateOf(m *corev1.ConfigMap) State {
	s := State{Version: m.ResourceVersion, UID: m.UID, Text: map[string]string{}}
	for k, v := range m.Data {
		if p.owns(k) {
			s.Text[k] = v
		} else {
			s.ForeignBytes += len(k) + len(v)
		}
	}
	for k, v := range m.BinaryData {
		if p.owns(k) {
			s.BinaryKeys = append(s.BinaryKeys, k)
		} else {
			s.ForeignBytes += len(k) + len(v)
		}
	}
	slices.Sort(s.BinaryKeys)
	return s
}

// Get reads the current state from the API server.
func (p *Part) Get(ctx context.Context) (State, error) {
	now, err := p.maps.Get(ctx, p.name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return State{}, nil
	}
	if err != nil {
		return State{}, fmt.Errorf("read %s: %w", p.description, err)
	}
	return p.StateOf(now), nil
}

// Replace sets the owned entries to text and returns the new state. If the ConfigMap has changed since
// prev, it writes nothing and returns [ErrConflict]. A late write from a former leader therefore has no
// effect.
//
// Server-side apply takes over the keys in text by force, but does not remove owned keys that another
// field manager wrote. A separate patch removes those.
func (p *Part) Replace(ctx context.Context, prev State, text map[string]string) (State, error) {
	if len(prev.BinaryKeys) > 0 {
		now, err := p.drop(ctx, prev.Version, nil, prev.BinaryKeys)
		if err != nil {
			return State{}, err
		}
		prev = now
	}
	apply := coreac.ConfigMap(p.name, p.ns).WithLabels(map[string]string{managedByLabel: fieldManager}).WithData(text)
	if prev.Version != "" { // without the UID, apply would recreate a deleted ConfigMap instead of failing
		apply.WithResourceVersion(prev.Version).WithUID(prev.UID)
	}
	written, err := p.maps.Apply(ctx, apply, metav1.ApplyOptions{FieldManager: fieldManager, Force: true})
	if err != nil {
		return State{}, p.writeError(err)
	}
	now := p.StateOf(written)
	left := slices.DeleteFunc(slices.Sorted(maps.Keys(now.Text)), func(k string) bool { _, owns := text[k]; return owns })
	if len(left) == 0 {
		return now, nil
	}
	return p.drop(ctx, now.Version, left, nil)
}

// drop removes entries regardless of their field manager.
func (p *Part) drop(ctx context.Context, version string, text, binary []string) (State, error) {
	nulls := func(keys []string) map[string]any {
		out := map[string]any{}
		for _, k := range keys {
			out[k] = nil
		}
		return out
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"resourceVersion": version}, "data": nulls(text), "binaryData": nulls(binary),
	})
	if err != nil {
		return State{}, err
	}
	now, err := p.maps.Patch(ctx, p.name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	if err != nil {
		return State{}, p.writeError(err)
	}
	return p.StateOf(now), nil
}

func (p *Part) writeError(err error) error {
	if apierrors.IsConflict(err) || apierrors.IsNotFound(err) {
		return fmt.Errorf("write %s: %w (%w)", p.description, ErrConflict, err)
	}
	return fmt.Errorf("write %s: %w", p.description, err)
}
