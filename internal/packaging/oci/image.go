// Package oci builds reproducible, single-layer Linux container images from local files. It needs no
// container engine and no base image. Both "make images" and the test cluster use it.
package oci

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"aether.io/aether/internal/packaging/archive"
)

// Image describes the contents of an image.
type Image struct {
	// Name is the full reference: registry, repository and tag. Required.
	Name       string
	Arch       string // a GOARCH value; empty means this machine's
	Entrypoint []string
	Env        []string // NAME=value
	User       string   // UID or UID:GID; empty means root
	Labels     map[string]string
	// Files maps absolute paths in the image to local files. Parent directories and /tmp are added.
	Files map[string]string
	// Data is like Files, but maps to the contents.
	Data map[string][]byte
}

// Write writes the image to file in the format of "docker save", which Docker and containerd import.
// On failure it leaves no partial file.
func (i Image) Write(file string) error {
	tag, err := name.NewTag(i.Name)
	if err != nil {
		return err
	}
	img, err := i.uncompressed()
	if err != nil {
		return err
	}
	if err := tarball.WriteToFile(file, tag, img); err != nil {
		_ = os.Remove(file)
		return fmt.Errorf("write image %s: %w", i.Name, err)
	}
	return nil
}

// ID returns the image ID, which depends on all fields but Name.
func (i Image) ID() (v1.Hash, error) {
	img, err := i.uncompressed()
	if err != nil {
		return v1.Hash{}, err
	}
	return img.ConfigName()
}

// uncompressed returns the image for local use, where compression would only cost time.
func (i Image) uncompressed() (v1.Image, error) {
	contents, err := i.rootFS()
	if err != nil {
		return nil, err
	}
	return i.withLayer(static.NewLayer(contents, types.OCIUncompressedLayer))
}

// Index returns a multi-architecture index of images, with compressed layers, for a registry. Each
// image has the same ID as the archive from its Write method.
func Index(images []Image) (v1.ImageIndex, error) {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, i := range images {
		contents, err := i.rootFS()
		if err != nil {
			return nil, err
		}
		open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(contents)), nil }
		layer, err := tarball.LayerFromOpener(open, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
		if err != nil {
			return nil, fmt.Errorf("compress image %s: %w", i.Name, err)
		}
		img, err := i.withLayer(layer)
		if err != nil {
			return nil, err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: img, Descriptor: v1.Descriptor{Platform: i.config().Platform()}})
	}
	return index, nil
}

func (i Image) config() *v1.ConfigFile {
	return &v1.ConfigFile{
		OS: "linux", Architecture: cmp.Or(i.Arch, runtime.GOARCH),
		Created: v1.Time{Time: archive.Timestamp()}, RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{
			Entrypoint: i.Entrypoint, User: i.User, Labels: i.Labels,
			Env: append([]string{"PATH=/usr/local/bin:/usr/bin:/bin"}, i.Env...),
		},
	}
}

func (i Image) withLayer(layer v1.Layer) (v1.Image, error) {
	scratch := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	config := i.config()
	base, err := mutate.ConfigFile(scratch, config)
	if err != nil {
		return nil, fmt.Errorf("configure image %s: %w", i.Name, err)
	}
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: config.Created}})
}

// rootFS returns the image's file system as a tar archive.
func (i Image) rootFS() ([]byte, error) {
	files := archive.Files{}
	for target, source := range i.Files {
		file, err := archive.Read(source)
		if err != nil {
			return nil, fmt.Errorf("build image %s: %w", i.Name, err)
		}
		files[relative(target)] = file
	}
	for target, data := range i.Data {
		files[relative(target)] = archive.Regular(data)
	}
	for _, target := range slices.Collect(maps.Keys(files)) {
		for dir := path.Dir(target); dir != "."; dir = path.Dir(dir) {
			files[dir] = archive.File{Mode: fs.ModeDir | 0o755}
		}
	}
	files["tmp"] = archive.File{Mode: fs.ModeDir | fs.ModeSticky | 0o777}
	var contents bytes.Buffer
	err := files.Tar(&contents)
	return contents.Bytes(), err
}

func relative(target string) string { return strings.TrimPrefix(path.Clean(target), "/") }
