// Package image builds single-layer container images from local files. It writes archives in the
// format of `docker save`, which `ctr images import` accepts. The output is reproducible.
package image

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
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
)

// Image describes the contents of an image.
type Image struct {
	// Name is the full reference: registry, repository and tag. Required.
	Name       string
	Entrypoint []string
	Env        []string // NAME=value
	User       string   // UID or UID:GID; empty means root
	// Files maps absolute paths in the image to local files. Parent directories and /tmp are added.
	Files map[string]string
}

// Write writes the image archive to file. On failure it leaves no partial file.
func (i Image) Write(file string) error {
	tag, err := name.NewTag(i.Name)
	if err != nil {
		return err
	}
	img, err := i.build()
	if err != nil {
		return fmt.Errorf("build image %s: %w", i.Name, err)
	}
	if err := tarball.WriteToFile(file, tag, img); err != nil {
		_ = os.Remove(file)
		return fmt.Errorf("write image %s: %w", i.Name, err)
	}
	return nil
}

func (i Image) build() (v1.Image, error) {
	var layer bytes.Buffer
	if err := i.writeLayer(&layer); err != nil {
		return nil, err
	}
	base, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		Architecture: runtime.GOARCH, OS: "linux", RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{Entrypoint: i.Entrypoint, User: i.User, Env: append([]string{"PATH=/usr/local/bin:/usr/bin:/bin"}, i.Env...)},
	})
	if err != nil {
		return nil, err
	}
	// The archive never leaves this host, so compression would only cost time.
	return mutate.AppendLayers(base, static.NewLayer(layer.Bytes(), types.DockerUncompressedLayer))
}

func (i Image) writeLayer(w io.Writer) error {
	t := tar.NewWriter(w)
	dirs := map[string]int64{"tmp/": 0o1777}
	for name := range i.Files {
		for d := path.Dir(strings.TrimPrefix(path.Clean(name), "/")); d != "."; d = path.Dir(d) {
			dirs[d+"/"] = 0o755
		}
	}
	for _, d := range slices.Sorted(maps.Keys(dirs)) {
		if err := t.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: d, Mode: dirs[d]}); err != nil {
			return err
		}
	}
	for _, name := range slices.Sorted(maps.Keys(i.Files)) {
		if err := addFile(t, strings.TrimPrefix(path.Clean(name), "/"), i.Files[name]); err != nil {
			return err
		}
	}
	return t.Close()
}

func addFile(t *tar.Writer, name, from string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	mode := int64(0o644)
	if info.Mode()&0o100 != 0 {
		mode = 0o755
	}
	if err := t.WriteHeader(&tar.Header{Typeflag: tar.TypeReg, Name: name, Mode: mode, Size: info.Size()}); err != nil {
		return err
	}
	_, err = io.Copy(t, f)
	return err
}

// FromProgram returns an image that runs program from /usr/local/bin and includes its shared libraries.
func FromProgram(name, program string) (Image, error) {
	files, err := Libraries(program)
	if err != nil {
		return Image{}, err
	}
	target := "/usr/local/bin/" + filepath.Base(program)
	files[target] = program
	return Image{Name: name, Entrypoint: []string{target}, Files: files}, nil
}
