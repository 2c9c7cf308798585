package main

import (
	"context"
	"errors"
	"slices"

	"aether.io/aether/internal/packaging/compile"
	"aether.io/aether/internal/packaging/oci"
)

// imagePlan lists the images of one run.
type imagePlan struct {
	targets  []compile.Target
	programs []string
}

// publisher delivers a program's images, and returns the values that select them.
type publisher func(ctx context.Context, program string, images []oci.Image) (imageValues, error)

// images pushes the images, or writes their archives.
func (r release) images(ctx context.Context) error {
	return r.publishImages(ctx, func(ctx context.Context, program string, images []oci.Image) (imageValues, error) {
		return r.publish(ctx, program, images, func(arch string) string { return "images/linux-" + arch + "/" + program + ".tar" })
	})
}

// publishImages builds the programs' images for every Linux target, publishes them, and writes the
// values file.
func (r release) publishImages(ctx context.Context, publish publisher) error {
	if err := r.invalidate(valuesFile); err != nil {
		return err
	}
	plan, err := r.planImages()
	if err != nil {
		return err
	}
	images, err := r.buildImages(ctx, plan)
	if err != nil {
		return err
	}
	published := map[string]imageValues{}
	for _, program := range plan.programs {
		if published[program], err = publish(ctx, program, images[program]); err != nil {
			return err
		}
	}
	return r.writeValues(valuesFile, published)
}

// planImages also checks the registry. Compiling takes minutes, so a wrong address or a missing login
// is reported first.
func (r release) planImages() (imagePlan, error) {
	targets := slices.DeleteFunc(slices.Clone(r.targets), func(t compile.Target) bool { return t.OS != "linux" })
	if len(targets) == 0 {
		return imagePlan{}, errors.New("PLATFORMS: images need linux/amd64 or linux/arm64")
	}
	programs, err := targets[0].Programs()
	if err != nil {
		return imagePlan{}, err
	}
	plan := imagePlan{targets, oci.WithImages(programs)}
	if r.registry == "" {
		return plan, nil
	}
	return plan, r.checkPush(plan.programs)
}

// buildImages returns one image per target for each program.
func (r release) buildImages(ctx context.Context, plan imagePlan) (map[string][]oci.Image, error) {
	images := map[string][]oci.Image{}
	for _, target := range plan.targets {
		binaries, licenses, err := r.build(ctx, target)
		if err != nil {
			return nil, err
		}
		for _, program := range plan.programs {
			p := oci.Program{Binary: binaries[program], Arch: target.Arch, Version: r.version, Revision: r.revision, Licenses: licenses}
			images[program] = append(images[program], p.Image())
		}
	}
	return images, nil
}

// publish pushes a program's images to the registry. Without a registry, it writes one archive per
// architecture, named by file. The values then have no digest, because each container runtime generates
// its own manifest when it imports an archive.
func (r release) publish(ctx context.Context, program string, images []oci.Image, file func(arch string) string) (imageValues, error) {
	if r.registry != "" {
		return r.push(ctx, program, images)
	}
	for _, image := range images {
		if err := r.create(file(image.Arch), image.Write); err != nil {
			return imageValues{}, err
		}
	}
	return imageValues{Repository: oci.DefaultRegistry + "/" + program, Tag: r.version}, nil
}
