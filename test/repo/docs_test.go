package repo_test

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestDocumentedPackagesExist(t *testing.T) {
	t.Chdir(repository)
	pages, err := filepath.Glob("docs/architecture/*.md")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, page := range pages {
		data, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range regexp.MustCompile("`((?:api|charts|cmd|internal)/[a-z0-9/_-]+)`").FindAllStringSubmatch(string(data), -1) {
			if found++; !hasGoFile(t, name[1]) {
				t.Errorf("%s names %s, which has no Go file", page, name[1])
			}
		}
	}
	if found < 20 {
		t.Fatalf("found only %d packages named in %d pages", found, len(pages))
	}
}

// hasGoFile reports whether dir, or a folder below it, has Go code.
func hasGoFile(t *testing.T, dir string) bool {
	t.Helper()
	for _, pattern := range []string{"*.go", "*/*.go"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		if len(found) > 0 {
			return true
		}
	}
	return false
}

// Users must be able to look up every Aether-specific condition, reason, log field and endpoint.
func TestReferenceCoversCustomNames(t *testing.T) {
	t.Chdir(repository)
	var page []byte
	for _, name := range []string{"status", "access-logs", "opentelemetry", "endpoints", "metrics"} {
		text, err := os.ReadFile("docs/reference/" + name + ".md")
		if err != nil {
			t.Fatal(err)
		}
		page = append(page, text...)
	}
	for source, word := range map[string]string{
		"internal/envoy/hcm/telemetry.go":       `t\.add\("([a-z_]+)"`,
		"internal/controller/status/observe.go": `(?m)^\t(?:Reason|Route|Mesh)\w+ += "([^"]+)"`,
		"api/config/v1/meshconfig_types.go":     `(?m)^\tMeshConfig\w+ += "([^"]+)"`,
		"internal/discovery/health/health.go":   `(?m)^\t[A-Z]\w+ += "([A-Z]\w+)"`,
		"internal/model/fleet/fleet.go":         `(?m)^\tLag\w+ += "(\w+)"`,
		"internal/process/statedir/statedir.go": `"(\w+\.sock)"`,
		"internal/routing/backend/backend.go":   `(?m)^const Reason\w+ .*= "(\w+)"`,
		"internal/routing/route/status.go":      `(?m)^\t\w+ +gatewayv1\.\w+ += "(\S+)"`,
		"internal/routing/meshroute/attach.go":  `(?m)^\t\w+ +gatewayv1\.\w+ += "(\S+)"`,
		"internal/routing/report/set.go":        `(?m)^const \w+ = "([A-Z]\w+)"`,
		"internal/process/inspect/pages.go":     `(?m)^\t\w+Path += "([^"]+)"`,
	} {
		code, err := os.ReadFile(source)
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(word).FindAllStringSubmatch(string(code), -1)
		if len(found) == 0 {
			t.Errorf("%s has no match for %s", source, word)
		}
		for _, m := range found {
			if !strings.Contains(string(page), "`"+m[1]+"`") {
				t.Errorf("%s defines %s, which the reference does not document", source, m[1])
			}
		}
	}
}

func TestDocumentedTestsExist(t *testing.T) {
	t.Chdir(repository)
	defined := map[string]bool{}
	definition := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	testFiles(t, func(_ string, data []byte) {
		for _, m := range definition.FindAllSubmatch(data, -1) {
			defined[string(m[1])] = true
		}
	})
	span, name := regexp.MustCompile("`[^`\n]+`"), regexp.MustCompile(`\bTest[A-Z]\w*(?:…|\.\.\.|\*)?`)
	found := 0
	for page, text := range documents(t, ".", ".md") {
		for _, test := range name.FindAllString(strings.Join(span.FindAllString(text, -1), ""), -1) {
			isPrefix := strings.TrimRight(test, "….*") != test // such as TestPods…
			if found++; !isPrefix && !defined[test] {
				t.Errorf("%s names %s, which no test file defines", page, test)
			}
		}
	}
	if found == 0 {
		t.Fatal("found no test names; check the patterns")
	}
}

func TestDocumentLinksResolve(t *testing.T) {
	t.Chdir(repository)
	link := regexp.MustCompile(`\]\(([^)#]*)(?:#([^)]*))?\)`)
	pages := documents(t, ".", ".md")
	headings := map[string][]string{}
	for page, text := range pages {
		headings[page] = anchors(text)
	}
	for page, text := range pages {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			target := page
			if m[1] != "" {
				target = filepath.Join(filepath.Dir(page), m[1])
			}
			if _, err := os.Stat(target); err != nil {
				t.Errorf("%s links to %s, which does not exist", page, m[1])
			} else if m[2] != "" && !slices.Contains(headings[target], m[2]) {
				t.Errorf("%s links to %s, which has no heading %s", page, target, m[2])
			}
		}
	}
}

// Messages and comments send their readers to pages, which must still exist after a move.
func TestPagesNamedInCodeExist(t *testing.T) {
	t.Chdir(repository)
	path := regexp.MustCompile(`\bdocs/[a-z0-9/-]+\.md\b`)
	found := 0
	for file, text := range documents(t, ".", ".go", ".yaml", ".yml", ".tpl", ".txt", ".mk") {
		if !strings.Contains(text, "docs/") { // much faster than the pattern
			continue
		}
		for _, page := range path.FindAllString(text, -1) {
			found++
			if _, err := os.Stat(page); err != nil {
				t.Errorf("%s names %s, which does not exist", file, page)
			}
		}
	}
	if found < 20 {
		t.Fatalf("found only %d paths; check the pattern", found)
	}
}

// Helm 3.14 assumes a Kubernetes version that the charts reject.
func TestDocumentedHelmTemplatesNameAKubernetesVersion(t *testing.T) {
	t.Chdir(repository)
	command := regexp.MustCompile(`helm template \S+ charts/.*`)
	for page, text := range documents(t, ".", ".md") {
		for _, line := range command.FindAllString(text, -1) {
			if !strings.Contains(line, "--kube-version") {
				t.Errorf("%s: add --kube-version to %q", page, line)
			}
		}
	}
}

// Users know versions. They can look up neither a commit nor the goals that the project had.
func TestUserPagesNameVersions(t *testing.T) {
	t.Chdir(repository)
	pages := documents(t, "docs", ".md", ".svg")
	maps.Copy(pages, documents(t, "README.md", ".md"))
	maps.Copy(pages, documents(t, "examples", ".md"))
	contributors := regexp.MustCompile(`^docs/(adr|architecture|contributing)/`)
	for page, text := range pages {
		if contributors.MatchString(page) {
			continue
		}
		if found := projectHistory(text); len(found) > 0 {
			t.Errorf("%s has %q: name a version, and state the present", page, found)
		}
	}
}

func TestProjectHistory(t *testing.T) {
	for text, want := range map[string]bool{
		"Upgrade from `22fb0a7`":                          true,
		"as in 0.1.0+5b0885e8":                            true,
		"Controllers of commit `0a1b2c3d` ignore it":      true,
		"a sizing table and the missed\ntargets":          true,
		"Six targets were missed":                         true,
		"| **Missed** by 3% |":                            true,
		"the Original requirements":                       true,
		"Controllers of version 0.1.0 ignore it":          false,
		"Proxies have missed the ACK deadline":            false,
		"the directory shop-6f1d0c2a and 1000000 entries": false,
	} {
		if found := projectHistory(text); (len(found) > 0) != want {
			t.Errorf("projectHistory(%q) = %q", text, found)
		}
	}
}

// projectHistory returns the commits and past goals that a text names. Output has many other hashes, so
// a commit counts only if it was released or is called one.
func projectHistory(text string) []string {
	return regexp.MustCompile(`(?i)22fb0a7|5b0885e|13235f9|\b(commit|revision)\W+[0-9a-f]{7,40}\b|`+
		`missed\s+targets?|targets?\s+(\w+\s+)?missed|missed\W+by\s+\d|original\s+requirements?`).FindAllString(text, -1)
}

// documents returns the files below root that have one of the extensions, by path. It skips build output.
func documents(t *testing.T, root string, extensions ...string) map[string]string {
	t.Helper()
	out := map[string]string{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{".build", ".git", "bin", "dist"}, path):
			return filepath.SkipDir
		case d.IsDir() || !slices.Contains(extensions, filepath.Ext(path)):
			return nil
		}
		data, err := os.ReadFile(path)
		out[path] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(out) == 0 {
		t.Fatalf("%s has no %s file", root, extensions)
	}
	return out
}

// anchors returns the link anchors of a page's headings.
func anchors(page string) []string {
	var out []string
	punctuation := regexp.MustCompile(`[^\p{L}\p{N} _-]`)
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		out = append(out, strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return out
}
