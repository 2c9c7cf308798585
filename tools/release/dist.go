package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"aether.io/aether/internal/packaging/archive"
	"aether.io/aether/internal/packaging/compile"
)

// artifact is a file to distribute.
type artifact struct {
	name     string
	encode   func(io.Writer) error
	binaries []string // local paths of the programs in it
}

// dist writes the packaged charts, an archive for each target, and their checksums.
func (r release) dist(ctx context.Context) error {
	if err := r.invalidate(checksumsFile); err != nil {
		return err
	}
	images, err := readValues(filepath.Join(r.out, valuesFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if r.registry != "" && !r.pushed(images) {
		fmt.Fprintln(r.progress, "warning: the chart names no pushed images: first run make images with the same REGISTRY and VERSION")
	}
	names, err := r.writeCharts(images)
	if err != nil {
		return err
	}
	err = r.writeArchives(ctx, func(a artifact) error {
		names = append(names, a.name)
		return nil
	})
	if err != nil {
		return err
	}
	return r.writeChecksums(names)
}

func (r release) writeArtifact(a artifact) error {
	var data bytes.Buffer
	if err := a.encode(&data); err != nil {
		return fmt.Errorf("encode %s: %w", a.name, err)
	}
	return r.write(a.name, data.Bytes())
}

// writeArchives writes an archive for each target, and calls written after each.
func (r release) writeArchives(ctx context.Context, written func(artifact) error) error {
	for _, target := range r.targets {
		programs, err := r.programArchive(ctx, target)
		if err != nil {
			return err
		}
		if err := r.writeArtifact(programs); err != nil {
			return err
		}
		if err := written(programs); err != nil {
			return err
		}
	}
	return nil
}

// programArchive returns an archive of one directory with a target's binaries, their licenses and the
// examples that the guides use.
func (r release) programArchive(ctx context.Context, target compile.Target) (artifact, error) {
	binaries, files, err := r.build(ctx, target)
	if err != nil {
		return artifact{}, err
	}
	for _, binary := range binaries {
		if files[filepath.Base(binary)], err = archive.Read(binary); err != nil {
			return artifact{}, err
		}
	}
	for _, dir := range []string{"examples/quickstart", "examples/kubernetes", "examples/mesh", "examples/guides"} {
		example, err := archive.ReadDir(filepath.Join(r.root, dir))
		if err != nil {
			return artifact{}, err
		}
		maps.Copy(files, example.In(dir))
	}
	name := fmt.Sprintf("aether-%s-%s-%s", r.version, target.OS, target.Arch)
	paths := slices.Sorted(maps.Values(binaries))
	if target.OS == "windows" {
		return artifact{name + ".zip", files.In(name).Zip, paths}, nil
	}
	return artifact{name + ".tar.gz", files.In(name).TarGzip, paths}, nil
}
