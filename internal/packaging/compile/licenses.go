package compile

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/packaging/archive"
)

// credits covers the third-party material that is not Go code from a module.
const credits = `Aether includes the following third-party material.

- The Gateway API CustomResourceDefinitions, copyright The Kubernetes Authors, under the
  license of sigs.k8s.io/gateway-api below.
- The Go runtime and standard library, copyright The Go Authors, under the same license as
  golang.org/x/sys below.
- In aether-proxy, the OWASP Core Rule Set (https://coreruleset.org), copyright Trustwave and
  contributors and the CRS project, under the Apache License 2.0.
- In container images, root certificates from Mozilla's NSS trust store, under the Mozilla
  Public License 2.0 (https://mozilla.org/MPL/2.0/), from golang.org/x/crypto/x509roots.
- The Go modules whose licenses and notices follow.
`

var licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents)`)

// goPackage is a package in the output of "go list -json".
type goPackage struct {
	Dir    string
	Module *struct { // nil in the standard library
		Path, Version, Dir string
		Main               bool
	}
}

// Licenses returns the files to distribute with the target's programs: LICENSE and
// THIRD_PARTY_NOTICES. It fails if a linked module has no license file.
func (t Target) Licenses(ctx context.Context) (archive.Files, error) {
	own, err := archive.Read(filepath.Join(t.Root, "LICENSE"))
	if err != nil {
		return nil, err
	}
	paths, err := t.dependencyLicenses(ctx)
	if err != nil {
		return nil, err
	}
	notices := []byte(credits)
	for _, title := range slices.Sorted(maps.Keys(paths)) {
		text, err := os.ReadFile(paths[title])
		if err != nil {
			return nil, err
		}
		notices = fmt.Appendf(notices, "\n===== %s =====\n\n%s", title, text)
	}
	return archive.Files{"LICENSE": own, "THIRD_PARTY_NOTICES": archive.Regular(notices)}, nil
}

// dependencyLicenses returns the local paths of all third-party license files, by module@version/file.
func (t Target) dependencyLicenses(ctx context.Context) (map[string]string, error) {
	programs, err := t.Programs()
	if err != nil {
		return nil, err
	}
	list, err := t.goCommand(ctx, programs, "list", "-deps", "-json=Dir,Module")
	if err != nil {
		return nil, err
	}
	paths := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(list)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("parse the output of go list: %w", err)
		}
		if p.Module == nil || p.Module.Main {
			continue
		}
		files, err := p.licenseFiles()
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			paths[p.Module.Path+"@"+p.Module.Version+filepath.ToSlash(strings.TrimPrefix(file, p.Module.Dir))] = file
		}
	}
	return paths, nil
}

// licenseFiles searches from the package's directory up to its module's, because code that a module
// copied from elsewhere has its own license.
func (p goPackage) licenseFiles() ([]string, error) {
	if p.Module.Dir == "" {
		return nil, fmt.Errorf("module %s is vendored: set GOFLAGS=-mod=mod", p.Module.Path)
	}
	var files []string
	for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir); dir = filepath.Dir(dir) {
		entries, err := os.ReadDir(dir)
		if err != nil {
			return nil, err
		}
		for _, entry := range entries {
			if !entry.IsDir() && licenseName.MatchString(entry.Name()) && filepath.Ext(entry.Name()) != ".go" {
				files = append(files, filepath.Join(dir, entry.Name()))
			}
		}
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("module %s has no license file, so it cannot be distributed", p.Module.Path)
	}
	return files, nil
}
