package main

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/packaging/oci"
)

const (
	valuesFile   = "images/values.yaml" // in the output directory
	mainChart    = "charts/aether"      // in the source tree
	defaultsFile = mainChart + "/values.yaml"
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
	return readValues(filepath.Join(r.root, defaultsFile))
}

func readValues(file string) (values, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return values{}, err
	}
	var v values
	if err := yaml.Unmarshal(text, &v); err != nil {
		return values{}, fmt.Errorf("parse %s: %w", file, err)
	}
	return v, nil
}

// pushed reports whether v selects images of this version in this registry.
func (r release) pushed(v values) bool {
	for _, image := range v.Images {
		if image.Digest == "" || image.Tag != r.version || image.Repository != r.repository(path.Base(image.Repository)) {
			return false
		}
	}
	return len(v.Images) > 0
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
