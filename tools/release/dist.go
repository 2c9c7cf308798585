package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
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
	var names []string
	err := r.writeArchives(ctx, func(a artifact) error {
		names = append(names, a.name)
		return nil
	})
	if err != nil {
		return err
	}
	return r.writeChecksums(names)
}

// writeArchives writes the packaged charts and an archive for each target, and calls written after each.
func (r release) writeArchives(ctx context.Context, written func(artifact) error) error {
	add := func(a artifact) error {
		var data bytes.Buffer
		if err := a.encode(&data); err != nil {
			return fmt.Errorf("encode %s: %w", a.name, err)
		}
		if err := r.write(a.name, data.Bytes()); err != nil {
			return err
		}
		return written(a)
	}
	charts, err := r.charts()
	if err != nil {
		return err
	}
	for _, c := range charts {
		packaged, err := r.packageChart(c)
		if err != nil {
			return fmt.Errorf("package %s: %w", c.dir, err)
		}
		if err := add(packaged); err != nil {
			return err
		}
	}
	for _, target := range r.targets {
		programs, err := r.programArchive(ctx, target)
		if err != nil {
			return err
		}
		if err := add(programs); err != nil {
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
