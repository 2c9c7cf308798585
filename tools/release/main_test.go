package main

import (
	"strings"
	"testing"
)

func TestInvalidSettingsAreRejected(t *testing.T) {
	for name, tc := range map[string]struct{ args, want string }{
		"unknown platform":       {"-platforms linux/amd64,arm64 dist", `PLATFORMS: "arm64"`},
		"no platform for images": {"-platforms darwin/arm64 images", "images need linux/amd64"},
		"version that is no tag": {"-version v1.0.0+1 images", `VERSION "v1.0.0+1"`},
		"version with a path":    {"-version ../v1 dist", `VERSION "../v1"`},
		"version too long":       {"-version " + strings.Repeat("1", 49) + " dist", "at most 48"},
		"unknown command":        {"image", "want images, dist, release or install"},
	} {
		t.Run(name, func(t *testing.T) { wantError(t, newTree(t).run(strings.Fields(tc.args)...), tc.want) })
	}
}

func TestRegistryNeedsAHostAndNoScheme(t *testing.T) {
	for registry, valid := range map[string]bool{
		"localhost:5001": true, "example.test/team/": true,
		"team": false, "https://example.test": false, "example.test/Team": false, "example.test/team:v1": false,
	} {
		if _, err := (release{registry: registry, version: "v1"}).tag("aetherctl"); (err == nil) != valid {
			t.Errorf("%s: got error %v, want valid=%t", registry, err, valid)
		}
	}
}
