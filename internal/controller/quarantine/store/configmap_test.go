package store_test

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/controller/quarantine/store"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// fakeStorage is an in-memory ConfigMap with the API server's size limit.
type fakeStorage struct{ content configmap.Content }

func (p *fakeStorage) String() string { return "ConfigMap here" }

func (p *fakeStorage) Await(context.Context) (configmap.Content, error) { return p.content, nil }

func (p *fakeStorage) Save(_ context.Context, c configmap.Content) error {
	if n := len(c.Text[store.Key]); n > configmap.MaxContent-len(store.Key) {
		return fmt.Errorf("%d bytes are too many", n)
	}
	p.content = c
	return nil
}

// newStore returns a store, its storage and the last error passed to OnFault.
func newStore() (m store.ConfigMap, at *fakeStorage, reported *error) {
	at, reported = &fakeStorage{}, new(error)
	return store.ConfigMap{Storage: at, OnFault: func(err error) { *reported = err }}, at, reported
}

func TestConfigMapRoundTrip(t *testing.T) {
	m, at, reported := newStore()
	if got, err := m.Load(t.Context()); err != nil || len(got) > 0 {
		t.Fatalf("before anything was saved: %v, %v", got, err)
	}
	if err := m.Save(t.Context(), sampleEntries()); err != nil {
		t.Fatal(err)
	}
	got, err := m.Load(t.Context())
	if err != nil || *reported != nil {
		t.Fatal(err, *reported)
	}
	if diff := cmp.Diff(sampleEntries(), got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	at.content.Text[store.Key] = strings.ReplaceAll(at.content.Text[store.Key], "HTTPRoute/default/out", "out")
	if got, err := m.Load(t.Context()); err == nil || !strings.Contains(err.Error(), "ConfigMap here") || len(got) != 1 {
		t.Errorf("Load with a corrupt entry: %v, %v", got, err)
	}
	if err := m.Save(t.Context(), nil); err != nil || !at.content.IsZero() {
		t.Errorf("content after saving no entries: %v, %v", at.content, err)
	}
}

func TestOversizedEntriesAreReportedAndOthersSaved(t *testing.T) {
	m, _, reported := newStore()
	all := sampleEntries()
	n := resource.Name{TypeURL: "type.googleapis.com/t", Name: "ns/web/80|*"}
	big := route("big", strings.Repeat("x", 600<<10))
	bigger := route("bigger", strings.Repeat("x", 700<<10))
	for _, o := range []object.Object{big, bigger} {
		all[key(o.GetName())] = quarantine.Entry{Content: quarantine.ContentOf(o), Fallback: o, Resource: n, Detail: "no"}
	}
	if err := m.Save(t.Context(), all); err != nil {
		t.Fatal(err)
	}
	got, err := m.Load(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if *reported == nil || !strings.Contains((*reported).Error(), "HTTPRoute/default/bigger") || strings.Contains((*reported).Error(), "HTTPRoute/default/big,") {
		t.Errorf("reported %v, want only the largest object", *reported)
	}
	less := all[key("bigger")]
	less.Fallback = nil
	all[key("bigger")] = less
	if diff := cmp.Diff(all, got); diff != "" {
		t.Errorf("(-want +got):\n%.2000s", diff)
	}
	delete(all, key("bigger"))
	if err := m.Save(t.Context(), all); err != nil || *reported != nil {
		t.Errorf("Save of entries that fit: %v, reported %v", err, *reported)
	}
	// Reasons can be long too.
	all = map[object.Key]quarantine.Entry{}
	for i := range 4 {
		all[key(fmt.Sprintf("r%d", i))] = quarantine.Entry{Resource: n, Detail: strings.Repeat("x", 400<<10)}
	}
	if err := m.Save(t.Context(), all); err != nil || *reported == nil {
		t.Fatalf("%v, reported %v", err, *reported)
	}
	if got, err := m.Load(t.Context()); err != nil || len(got) != 2 {
		t.Errorf("%d are left, %v", len(got), err)
	}
}

// A released controller wrote the fixture. Its format and content hashes must stay readable.
func TestReleasedFormatLoads(t *testing.T) {
	file := store.File{Path: "testdata/convictions.json"}
	text, err := os.ReadFile(file.Path)
	if err != nil {
		t.Fatal(err)
	}
	m, storage, _ := newStore()
	storage.content.Text = map[string]string{"convictions.json": string(text)}
	for name, load := range map[string]func(context.Context) (map[object.Key]quarantine.Entry, error){"file": file.Load, "ConfigMap": m.Load} {
		got, err := load(t.Context())
		if diff := cmp.Diff(sampleEntries(), got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
}
