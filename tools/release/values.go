package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/packaging/oci"
)

const (
	valuesFile   = "images/values.yaml"        // in the output directory
	defaultsFile = "charts/aether/values.yaml" // in the source tree
)

// values is the part of the aether chart's values that selects images.
type values struct {
	Images map[string]imageValues `json:"images"`
}

type imageValues struct {
	Repository string `json:"repository"`
	Tag        string `json:"tag"`
	// Digest is written even if empty, to override an earlier digest under --reuse-values.
	Digest string `json:"digest"`
}

// defaultValues reads the values of the aether chart.
func (r release) defaultValues() (values, error) {
	text, err := os.ReadFile(filepath.Join(r.root, defaultsFile))
	if err != nil {
		return values{}, err
	}
	var defaults values
	if err := yaml.Unmarshal(text, &defaults); err != nil {
		return values{}, fmt.Errorf("parse %s: %w", defaultsFile, err)
	}
	return defaults, nil
}

// writeValues writes Helm values for the published programs that the chart runs. The chart's default
// repositories determine which value belongs to which program.
func (r release) writeValues(name string, published map[string]imageValues) error {
	defaults, err := r.defaultValues()
	if err != nil {
		return err
	}
	selected := values{Images: map[string]imageValues{}}
	for key, image := range defaults.Images {
		program, ours := strings.CutPrefix(image.Repository, oci.DefaultRegistry+"/")
		if !ours {
			continue
		}
		built, found := published[program]
		if !found {
			return fmt.Errorf("%s: images.%s.repository: there is no program cmd/%s", defaultsFile, key, program)
		}
		selected.Images[key] = built
	}
	text, err := yaml.Marshal(selected)
	if err != nil {
		return err
	}
	return r.write(name, append([]byte("# Selects the images of one build. Pass this file to Helm with --values.\n"), text...))
}
