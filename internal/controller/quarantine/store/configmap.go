package store

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
)

// Key is the ConfigMap data key that holds the entries.
const Key = "convictions.json"

// maxBytes limits the stored size to a little less than a ConfigMap can hold.
const maxBytes = 900 << 10

// Storage reads and writes one ConfigMap.
type Storage interface {
	Await(ctx context.Context) (configmap.Content, error)
	Save(ctx context.Context, c configmap.Content) error
	String() string
}

// ConfigMap stores quarantine entries in a ConfigMap, which exists only while there are entries.
type ConfigMap struct {
	Storage Storage
	// OnFault is called after each save with an error naming the objects that did not fit, or nil if
	// all did. Required.
	OnFault func(error)
}

// Load waits for the API server and returns the saved entries. On error it still returns the readable
// ones.
func (m ConfigMap) Load(ctx context.Context) (map[object.Key]quarantine.Entry, error) {
	content, err := m.Storage.Await(ctx)
	if err != nil {
		return nil, fmt.Errorf("read quarantine entries: %w", err)
	}
	text := content.Text[Key]
	if text == "" {
		return nil, nil //nolint:nilnil // a nil map is an empty one
	}
	return Unmarshal([]byte(text), m.Storage.String())
}

// Save replaces the saved entries. If they do not fit, it first drops fallback versions, largest
// first: after a restart such a route is omitted, and other routes are unaffected. It then drops whole
// entries, which a restarted controller must bisect again.
func (m ConfigMap) Save(ctx context.Context, quarantined map[object.Key]quarantine.Entry) error {
	entries, err := encode(quarantined)
	if err != nil {
		return err
	}
	if len(entries) == 0 {
		m.OnFault(nil)
		return m.Storage.Save(ctx, configmap.Content{})
	}
	var left []string
	for {
		text, err := format(entries)
		if err != nil {
			return err
		}
		if len(text) <= maxBytes {
			if err := m.Storage.Save(ctx, configmap.Content{Text: map[string]string{Key: string(text)}}); err != nil {
				return err
			}
			break
		}
		var dropped string
		entries, dropped = shorten(entries)
		left = append(left, dropped)
	}
	if len(left) > 0 {
		m.OnFault(errors.New("the last known good versions of these quarantined objects do not fit in the ConfigMap; fix the objects, or they will not be served after a restart: " + strings.Join(left[:min(len(left), 5)], ", ")))
	} else {
		m.OnFault(nil)
	}
	return nil
}

// shorten drops the largest fallback, or the last entry if none has a fallback, and returns the key of
// the affected object. entries must not be empty.
func shorten(entries []entry) (rest []entry, of string) {
	longest := 0
	for i := range entries {
		if len(entries[i].Fallback) > len(entries[longest].Fallback) {
			longest = i
		}
	}
	if of = entries[longest].Object; len(entries[longest].Fallback) > 0 {
		entries[longest].Fallback = nil
		return entries, of
	}
	last := len(entries) - 1
	return entries[:last], entries[last].Object
}
