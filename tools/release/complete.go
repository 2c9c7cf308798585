package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"aether.io/aether/internal/packaging/oci"
	"aether.io/aether/internal/packaging/sbom"
)

const sbomSuffix = ".cdx.json"

// complete builds everything that a version publishes. The files go into a directory of their own,
// without subdirectories, so that the checksums also match after a download from a release page.
// The checksums are written last, so a directory without them is incomplete.
func (r release) complete(ctx context.Context) error {
	if err := r.checkReady(ctx); err != nil {
		return err
	}
	committed, err := r.commitTime(ctx)
	if err != nil {
		return err
	}
	plan, err := r.planImages()
	if err != nil {
		return err
	}
	r.out = filepath.Join(r.out, "release-"+r.version)
	if err := os.RemoveAll(r.out); err != nil {
		return err
	}
	common := sbom.Subject{Version: r.version, Revision: r.revision, Time: committed}
	// Archives come first, so that nothing is pushed unless all platforms compile.
	if err := r.writeArchives(ctx, func(a artifact) error { return r.describeArchive(common, a) }); err != nil {
		return err
	}
	if err := r.releaseImages(ctx, plan, common); err != nil {
		return err
	}
	images, err := readValues(filepath.Join(r.out, "values.yaml"))
	if err != nil {
		return err
	}
	if _, err := r.writeCharts(images); err != nil {
		return err
	}
	files, err := os.ReadDir(r.out)
	if err != nil {
		return err
	}
	var names []string
	for _, file := range files {
		names = append(names, file.Name())
	}
	return r.writeChecksums(names)
}

// commitTime returns the date for the SBOMs. The current time would make them irreproducible.
func (r release) commitTime(ctx context.Context) (time.Time, error) {
	text, err := r.git(ctx, "show", "--no-patch", "--no-show-signature", "--format=%ct", "HEAD")
	if err != nil {
		return time.Time{}, err
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}, fmt.Errorf("parse the commit time: %w", err)
	}
	return time.Unix(seconds, 0), nil
}

// describeArchive writes the SBOM of a program archive. Charts contain no third-party code, and get none.
func (r release) describeArchive(subject sbom.Subject, a artifact) (err error) {
	subject.Name, subject.Binaries = a.name, a.binaries
	if subject.SHA256, err = checksum(filepath.Join(r.out, a.name)); err != nil {
		return err
	}
	return r.writeSBOM(a.name, subject)
}

// releaseImages publishes the images, and writes their SBOMs and the Helm values that select them.
func (r release) releaseImages(ctx context.Context, plan imagePlan, common sbom.Subject) error {
	defaults, err := r.defaultValues()
	if err != nil {
		return err
	}
	envoy := defaults.Images["envoy"]
	images, err := r.buildImages(ctx, plan)
	if err != nil {
		return err
	}
	published := map[string]imageValues{}
	for _, program := range plan.programs {
		name := func(arch string) string { return fmt.Sprintf("%s-%s-linux-%s.image", program, r.version, arch) }
		file := func(arch string) string { return name(arch) + ".tar" }
		if published[program], err = r.publish(ctx, program, images[program], file); err != nil {
			return err
		}
		for _, image := range images[program] {
			subject := common
			subject.Name, subject.Binaries = published[program].Repository, slices.Sorted(maps.Values(image.Files))
			subject.Image = &sbom.Image{Arch: image.Arch, Digest: published[program].Digest, Roots: oci.RootsModule}
			if oci.RunsWithEnvoy(program) {
				subject.Image.EnvoyRepository, subject.Image.EnvoyTag = envoy.Repository, envoy.Tag
			}
			if err := r.writeSBOM(name(image.Arch), subject); err != nil {
				return err
			}
		}
	}
	return r.writeValues("values.yaml", published)
}

func (r release) writeSBOM(name string, subject sbom.Subject) error {
	document, err := subject.CycloneDX()
	if err != nil {
		return fmt.Errorf("describe %s: %w", name, err)
	}
	return r.write(name+sbomSuffix, document)
}
