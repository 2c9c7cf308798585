package loader

import (
	"fmt"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/diagnose/analyze"
)

// skipPatches replaces the documents of each file that a kustomization among the documents lists as a
// patch. A patch looks like a manifest, but is incomplete and repeats the name of its object.
func skipPatches(documents []analyze.Document) ([]analyze.Document, error) {
	patches := map[string]bool{}
	for _, d := range documents {
		if name := filepath.Base(d.File); !d.Skipped || name != "kustomization.yaml" && name != "kustomization.yml" {
			continue
		}
		paths, err := patchesOf(d.File)
		if err != nil {
			return nil, fmt.Errorf("read the patches of %s: %w", d.File, err)
		}
		for _, p := range paths {
			patches[filepath.Join(filepath.Dir(d.File), p)] = true
		}
	}
	out := make([]analyze.Document, 0, len(documents))
	for _, d := range documents {
		if patches[filepath.Clean(d.File)] {
			d = unrendered(d.File, "is a kustomize patch; to check its result, analyze the output of kustomize build")
		}
		out = append(out, d)
	}
	return out, nil
}

// patchesOf returns the patch files of a kustomization, relative to its directory.
func patchesOf(file string) ([]string, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var k struct {
		Patches               []any // objects, or paths in old kustomizations
		PatchesStrategicMerge []string
	}
	if err := yaml.Unmarshal(data, &k); err != nil {
		return nil, nil //nolint:nilerr // kustomize reports its own errors; the patches are then checked as manifests
	}
	paths := k.PatchesStrategicMerge
	for _, patch := range k.Patches {
		if fields, ok := patch.(map[string]any); ok {
			patch = fields["path"]
		}
		if path, ok := patch.(string); ok {
			paths = append(paths, path)
		}
	}
	return paths, nil
}
