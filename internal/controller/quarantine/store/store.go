// Package store persists quarantine entries in a file or a ConfigMap. A restarted controller then need
// not bisect again, and still knows which version of each route Envoy accepted.
package store

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/routing"
)

// File stores quarantine entries in a file with mode 0600. The directory must exist.
type File struct{ Path string }

// entry is the stored form of a quarantine entry.
type entry struct {
	Object   string          `json:"object"`            // Kind/namespace/name
	Content  string          `json:"content"`           // hex hash of the rejected content
	Fallback json.RawMessage `json:"instead,omitempty"` // fallback version; absent if the object is omitted
	TypeURL  string          `json:"typeURL"`           // type of the rejected resource
	Resource string          `json:"resource"`          // name of the rejected resource
	Detail   string          `json:"detail"`            // Envoy's error message
}

// Load returns the saved entries, or none if the file does not exist. On error it still returns the
// readable ones.
func (f File) Load(context.Context) (map[object.Key]quarantine.Entry, error) {
	text, err := os.ReadFile(f.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // a nil map is an empty one
	}
	if err != nil {
		return nil, fmt.Errorf("read quarantine entries: %w", err)
	}
	return Unmarshal(text, f.Path)
}

// Save replaces the saved entries.
func (f File) Save(_ context.Context, quarantined map[object.Key]quarantine.Entry) error {
	text, err := Marshal(quarantined)
	if err != nil {
		return err
	}
	return atomicfile.Write(f.Path, text, 0o600)
}

// Marshal returns the entries in their stored format.
func Marshal(quarantined map[object.Key]quarantine.Entry) ([]byte, error) {
	entries, err := encode(quarantined)
	if err != nil {
		return nil, err
	}
	return format(entries)
}

// encode returns the entries in stored form, sorted by object key.
func encode(quarantined map[object.Key]quarantine.Entry) ([]entry, error) {
	entries := make([]entry, 0, len(quarantined))
	for k, v := range quarantined {
		e := entry{Object: k.String(), Content: hex.EncodeToString(v.Content[:]), TypeURL: v.Resource.TypeURL, Resource: v.Resource.Name, Detail: v.Detail}
		if v.Fallback != nil {
			text, err := json.Marshal(v.Fallback)
			if err != nil {
				return nil, fmt.Errorf("encode quarantine entry for %s: %w", k, err)
			}
			e.Fallback = text
		}
		entries = append(entries, e)
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.Object, b.Object) })
	return entries, nil
}

func format(entries []entry) ([]byte, error) {
	text, err := json.MarshalIndent(entries, "", " ")
	if err != nil {
		return nil, fmt.Errorf("encode quarantine entries: %w", err)
	}
	return append(text, '\n'), nil
}

// Unmarshal parses stored entries. location is used in errors.
// On error it still returns the readable ones.
func Unmarshal(text []byte, location string) (map[object.Key]quarantine.Entry, error) {
	var entries []entry
	if err := json.Unmarshal(text, &entries); err != nil {
		return nil, fmt.Errorf("read quarantine entries in %s: %w", location, err)
	}
	out := make(map[object.Key]quarantine.Entry, len(entries))
	var bad []error
	for _, e := range entries {
		k, v, err := e.decode()
		if err != nil {
			bad = append(bad, fmt.Errorf("read quarantine entries in %s: %w", location, err))
			continue
		}
		out[k] = v
	}
	return out, errors.Join(bad...)
}

func (e entry) decode() (object.Key, quarantine.Entry, error) {
	fail := func(err error) (object.Key, quarantine.Entry, error) {
		return object.Key{}, quarantine.Entry{}, fmt.Errorf("entry for %q: %w", e.Object, err)
	}
	k, err := object.ParseKey(e.Object)
	if err != nil {
		return fail(err)
	}
	v := quarantine.Entry{Resource: resource.Name{TypeURL: e.TypeURL, Name: e.Resource}, Detail: e.Detail}
	content, err := hex.DecodeString(e.Content)
	if err != nil || len(content) != len(v.Content) {
		return fail(fmt.Errorf("content %q: want %d hexadecimal digits", e.Content, 2*len(v.Content)))
	}
	v.Content = quarantine.Content(content)
	if e.Fallback == nil {
		return k, v, nil
	}
	kind, _ := routing.Describe(k.Kind)
	if !kind.RoutesTraffic() && !routing.IsRoutePolicy(k.Kind) {
		return fail(errors.New("only Ingresses, routes and their policies can be quarantined"))
	}
	o := kind.New()
	if err := json.Unmarshal(e.Fallback, o); err != nil {
		return fail(fmt.Errorf("decode fallback version: %w", err))
	}
	if o.GetNamespace() != k.Namespace || o.GetName() != k.Name {
		return fail(fmt.Errorf("fallback version belongs to another object, %s/%s", o.GetNamespace(), o.GetName()))
	}
	v.Fallback = o
	return k, v, nil
}
