// Package migrate holds the steps that the converters of aetherctl migrate share. They recognize earlier results, name
// and validate objects, and print them with their notes and verdicts. The package performs no I/O.
//
// Each product has a subpackage. [Convert] runs those for other gateways and meshes, and analyzes their output.
package migrate

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// Config selects the objects to convert, and describes their installation.
type Config struct {
	Analysis analyze.Config
	// Namespace limits the objects to convert, unless it is empty.
	Namespace string
	// Gateway is the parent of the routes. Each converter has its own default.
	Gateway key.Name

	// Load validates manifests as an API server would.
	Load func(manifests []byte) ([]analyze.Document, error)
	// FetchSecret returns a whole Secret of a cluster, or nil. It is nil for files.
	FetchSecret func(key.Name) (*corev1.Secret, error)
}

// inNamespace reports whether an object belongs to the selected namespace, if there is one.
func (c *Config) inNamespace(k object.Key) bool {
	return c.Namespace == "" || k.Namespace == c.Namespace || k == object.Key{Kind: object.Namespace, Name: c.Namespace}
}

// validate returns the objects as an API server would store them.
func (c *Config) validate(objects []object.Object) ([]analyze.Document, error) {
	text, err := marshal(objects)
	if err != nil || len(objects) == 0 {
		return nil, err
	}
	return c.Load(text)
}

// Problem returns the first reason why an API server would reject one of the objects, or "".
func (c *Config) Problem(objects []object.Object) (string, error) {
	documents, err := c.validate(objects)
	if err != nil {
		return "", fmt.Errorf("validate the result: %w", err)
	}
	for _, d := range documents {
		for _, p := range d.Problems {
			if p.Rejected || p.Unknown || p.Empty {
				return fmt.Sprintf("%s: %s: %s", d.Key, cmp.Or(p.Path, "spec"), p.Message), nil
			}
		}
	}
	return "", nil
}
