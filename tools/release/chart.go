package main

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/packaging/archive"
	"aether.io/aether/internal/packaging/oci"
)

var chartVersionLines = regexp.MustCompile(`(?m)^(version|appVersion):.*\n?`)

// chart is the Chart.yaml of a Helm chart in the source tree.
type chart struct {
	Name       string `json:"name"`
	Version    string `json:"version"`
	AppVersion string `json:"appVersion"`
	dir        string // relative to the root
}

// charts returns the charts of the source tree.
func (r release) charts() ([]chart, error) {
	tree := os.DirFS(r.root)
	files, err := fs.Glob(tree, "charts/*/Chart.yaml")
	if err != nil {
		return nil, err
	}
	var charts []chart
	for _, file := range files {
		text, err := fs.ReadFile(tree, file)
		if err != nil {
			return nil, err
		}
		c := chart{dir: path.Dir(file)}
		if err := yaml.Unmarshal(text, &c); err != nil {
			return nil, fmt.Errorf("parse %s: %w", file, err)
		}
		charts = append(charts, c)
	}
	return charts, nil
}

// writeCharts writes the packaged charts, and returns their file names.
func (r release) writeCharts(images values) ([]string, error) {
	charts, err := r.charts()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, c := range charts {
		packaged, err := r.packageChart(c, images)
		if err != nil {
			return nil, fmt.Errorf("package %s: %w", c.dir, err)
		}
		if err := r.writeArtifact(packaged); err != nil {
			return nil, err
		}
		names = append(names, packaged.name)
	}
	return names, nil
}

// packageChart packages a chart without its Go files. If the images were pushed, they become the defaults of the aether chart.
func (r release) packageChart(c chart, images values) (artifact, error) {
	files, err := archive.ReadDir(filepath.Join(r.root, c.dir))
	if err != nil {
		return artifact{}, err
	}
	maps.DeleteFunc(files, func(name string, _ archive.File) bool { return path.Ext(name) == ".go" })
	if files["LICENSE"], err = archive.Read(filepath.Join(r.root, "LICENSE")); err != nil {
		return artifact{}, err
	}
	if c.dir == mainChart && r.pushed(images) {
		if err := pinImages(files, images); err != nil {
			return artifact{}, err
		}
	}
	packaged := chartVersion(c.Version, r.version)
	text := chartVersionLines.ReplaceAll(files["Chart.yaml"].Data, nil)
	files["Chart.yaml"] = archive.Regular(fmt.Appendf(text, "\nversion: %q\nappVersion: %q\n", packaged, r.version))
	return artifact{name: c.Name + "-" + packaged + ".tgz", encode: files.In(c.Name).TarGzip}, nil
}

// pinImages writes the repositories into a chart's values, and the digests into the file that the template
// aether.defaultImage reads. The values are edited as text, which keeps their comments.
func pinImages(files archive.Files, images values) error {
	list, err := yaml.Marshal(images)
	if err != nil {
		return err
	}
	files["files/images.yaml"] = archive.Regular(list)
	text := string(files["values.yaml"].Data)
	for _, image := range images.Images {
		text = strings.ReplaceAll(text, oci.DefaultRegistry+"/"+path.Base(image.Repository), strconv.Quote(image.Repository))
	}
	files["values.yaml"] = archive.Regular([]byte(text))
	return nil
}

// chartVersion returns the version of a packaged chart. Helm requires SemVer, so any other build
// version, such as a commit hash, becomes build metadata of the version in the source tree.
func chartVersion(source, build string) string {
	if semantic, err := version.ParseSemantic(build); err == nil {
		return semantic.String()
	}
	return source + "+" + build
}
