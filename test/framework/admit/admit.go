// Package admit processes test objects as an API server would: it prunes unknown fields, applies
// defaults and rejects objects that violate their CRD.
package admit

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/crd"
	"aether.io/aether/internal/source/manifest"
)

// Server admits objects. It is safe for concurrent use.
type Server struct{ decoder *manifest.Decoder }

// New returns a Server that uses the embedded CRDs.
func New() (*Server, error) {
	v, err := crd.New()
	if err != nil {
		return nil, fmt.Errorf("read CRDs: %w", err)
	}
	return &Server{decoder: manifest.NewDecoder(v)}, nil
}

// Object returns o as an API server would store it, or the reason for rejecting it. It preserves the
// generation and creationTimestamp. The apiVersion and kind must be set.
func (s *Server) Object(ctx context.Context, o object.Object) (object.Object, error) {
	raw, err := json.Marshal(o)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", o.GetName(), err)
	}
	out, err := s.JSON(ctx, raw)
	if err != nil {
		return nil, err
	}
	out.SetGeneration(o.GetGeneration())
	out.SetCreationTimestamp(metav1.Time{Time: o.GetCreationTimestamp().Time})
	return out, nil
}

// JSON is like Object but takes raw JSON, which can express input that the Go types cannot.
func (s *Server) JSON(ctx context.Context, raw []byte) (object.Object, error) {
	o, findings, err := s.Find(ctx, raw)
	if err != nil || o != nil {
		return o, err
	}
	var why []string
	for _, f := range findings {
		why = append(why, f.Path+": "+f.Message)
	}
	return nil, fmt.Errorf("rejected: %s", strings.Join(why, "; "))
}

// Find is like JSON but reports an invalid object as a nil object with per-field findings. It returns
// an error only if raw does not parse as a single object.
func (s *Server) Find(ctx context.Context, raw []byte) (object.Object, []manifest.Finding, error) {
	docs, err := manifest.ParseJSON(raw)
	if err != nil {
		return nil, nil, fmt.Errorf("parse: %w", err)
	}
	if len(docs) != 1 {
		return nil, nil, fmt.Errorf("parse: %d objects, want 1", len(docs))
	}
	if docs[0].Key == (object.Key{}) {
		return nil, docs[0].Findings, nil
	}
	admitted := s.decoder.Decode(ctx, &docs[0], nil)
	return admitted.Object, admitted.Findings, nil
}

// Key returns the key of an admitted object.
func Key(o object.Object) object.Key {
	return object.Key{Kind: object.Kind(o.GetObjectKind().GroupVersionKind().Kind), Namespace: o.GetNamespace(), Name: o.GetName()}
}
