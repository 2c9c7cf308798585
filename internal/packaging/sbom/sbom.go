// Package sbom writes the software bill of materials of an archive or an image, as CycloneDX 1.6 JSON.
// It reads the modules from the binaries, so it lists only the modules that the linker included.
package sbom

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

// Subject is the archive or image that an SBOM describes.
type Subject struct {
	Name     string // an archive's file name, or an image's repository
	Version  string
	Revision string    // Git commit
	Time     time.Time // the SBOM's timestamp
	Binaries []string  // local paths of the Go programs that it contains
	SHA256   string    // hexadecimal checksum of the archive; empty for an image
	Image    *Image    // nil for an archive
}

// Image holds the facts that only images have. Aether's images have no base image.
type Image struct {
	Arch   string // a GOARCH value
	Digest string // digest of the image index in the registry; empty if the image was not pushed
	// Roots is the Go module that provides the CA certificates. The running program must link it,
	// because it reports the version.
	Roots string
	// EnvoyRepository and EnvoyTag name the Envoy image that runs in the same pod, if there is one.
	EnvoyRepository, EnvoyTag string
}

// subjectRef identifies the subject in the dependency graph.
const subjectRef = "subject"

// graph collects the components and their dependencies, by reference.
type graph struct {
	components map[string]cdx.Component
	needs      map[string][]string
}

func (g graph) add(parent string, c cdx.Component) {
	c.BOMRef = cmp.Or(c.BOMRef, c.PackageURL)
	g.components[c.BOMRef] = c
	g.needs[parent] = append(g.needs[parent], c.BOMRef)
}

// CycloneDX returns the SBOM. Equal subjects give equal bytes.
func (s Subject) CycloneDX() ([]byte, error) {
	g := graph{map[string]cdx.Component{}, map[string][]string{}}
	for _, binary := range s.Binaries {
		if err := g.addProgram(binary, s.Version); err != nil {
			return nil, err
		}
	}
	if s.Image != nil {
		if err := g.addImageContents(*s.Image); err != nil {
			return nil, err
		}
	}
	var components []cdx.Component
	for _, ref := range slices.Sorted(maps.Keys(g.components)) {
		components = append(components, g.components[ref])
	}
	var dependencies []cdx.Dependency
	for _, ref := range slices.Sorted(maps.Keys(g.needs)) {
		needs := slices.Compact(slices.Sorted(slices.Values(g.needs[ref])))
		dependencies = append(dependencies, cdx.Dependency{Ref: ref, Dependencies: &needs})
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Timestamp: s.Time.UTC().Format(time.RFC3339), Component: s.component()}
	bom.Components, bom.Dependencies = &components, &dependencies
	var out bytes.Buffer
	err := cdx.NewBOMEncoder(&out, cdx.BOMFileFormatJSON).SetPretty(true).SetEscapeHTML(false).EncodeVersion(bom, cdx.SpecVersion1_6)
	return out.Bytes(), err
}

func (s Subject) component() *cdx.Component {
	c := &cdx.Component{
		BOMRef: subjectRef, Type: cdx.ComponentTypeApplication, Name: s.Name, Version: s.Version,
		Licenses:   &cdx.Licenses{{License: &cdx.License{ID: "Apache-2.0"}}},
		Properties: &[]cdx.Property{{Name: "aether:revision", Value: s.Revision}},
	}
	if s.Image == nil {
		c.Hashes = &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: s.SHA256}}
		return c
	}
	c.Type, c.Description = cdx.ComponentTypeContainer, "Image for linux/"+s.Image.Arch+", without a base image"
	c.PackageURL = imageURL(s.Name, s.Version, s.Image.Digest, s.Image.Arch)
	return c
}

// addProgram adds a binary, its modules and its standard library.
func (g graph) addProgram(binary, version string) error {
	data, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	info, err := buildinfo.Read(bytes.NewReader(data))
	if err != nil {
		return fmt.Errorf("read the modules of %s: %w", binary, err)
	}
	name := filepath.Base(binary)
	g.add(subjectRef, cdx.Component{
		BOMRef: name, Type: cdx.ComponentTypeApplication, Name: name, Version: version,
		PackageURL: moduleURL(info.Main.Path, "v"+version) + "#" + strings.TrimPrefix(info.Path, info.Main.Path+"/"),
		Hashes:     &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: fmt.Sprintf("%x", sha256.Sum256(data))}},
	})
	// Vulnerability databases call the standard library "stdlib". Experiments may follow the version.
	toolchain, _, _ := strings.Cut(strings.TrimPrefix(info.GoVersion, "go"), " ")
	g.add(name, library(&debug.Module{Path: "stdlib", Version: toolchain}))
	for _, module := range info.Deps {
		g.add(name, library(module))
	}
	return nil
}

func (g graph) addImageContents(image Image) error {
	own, ok := debug.ReadBuildInfo()
	if !ok {
		own = &debug.BuildInfo{}
	}
	i := slices.IndexFunc(own.Deps, func(m *debug.Module) bool { return m.Path == image.Roots })
	if i < 0 {
		return fmt.Errorf("find the version of the CA certificates: this program does not link %s", image.Roots)
	}
	roots := library(own.Deps[i])
	roots.Description = "Mozilla's root CA certificates"
	g.add(subjectRef, roots)
	if image.EnvoyRepository != "" {
		g.add(subjectRef, cdx.Component{
			Type: cdx.ComponentTypeContainer, Name: image.EnvoyRepository, Version: image.EnvoyTag,
			Description: "The chart's default Envoy image. It runs in the same pod, and is not part of this image.",
			PackageURL:  imageURL(image.EnvoyRepository, image.EnvoyTag, "", image.Arch),
			CPE:         "cpe:2.3:a:envoyproxy:envoy:" + strings.TrimPrefix(image.EnvoyTag, "v") + ":*:*:*:*:*:*:*",
		})
	}
	return nil
}

// library describes a module, or its replacement. A replacement by a local directory has no version to
// look up, so the required module stands for it.
func library(m *debug.Module) cdx.Component {
	if m.Replace != nil && strings.HasPrefix(m.Replace.Version, "v") {
		m = m.Replace
	}
	return cdx.Component{Type: cdx.ComponentTypeLibrary, Name: m.Path, Version: m.Version, PackageURL: moduleURL(m.Path, m.Version)}
}

// moduleURL returns a package URL (https://github.com/package-url/purl-spec) for a Go module.
func moduleURL(module, version string) string {
	return "pkg:golang/" + module + "@" + url.QueryEscape(version)
}

// imageURL returns a package URL for an image. The digest may be empty.
func imageURL(repository, tag, digest, arch string) string {
	name := path.Base(repository)
	if digest != "" {
		name += "@" + url.QueryEscape(digest)
	}
	return "pkg:oci/" + name + "?" + url.Values{"arch": {arch}, "repository_url": {repository}, "tag": {tag}}.Encode()
}
