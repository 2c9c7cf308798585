package aether_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestDocumentedPackagesExist(t *testing.T) {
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

// Guides and reference pages cite tests as evidence, so each cited test must exist.
func TestDocumentedTestsExist(t *testing.T) {
	defined := map[string]bool{}
	definition := regexp.MustCompile(`(?m)^func (Test\w+)\(`)
	testFiles(t, func(_ string, data []byte) {
		for _, m := range definition.FindAllSubmatch(data, -1) {
			defined[string(m[1])] = true
		}
	})
	span, name := regexp.MustCompile("`[^`\n]+`"), regexp.MustCompile(`\bTest[A-Z]\w*(?:…|\.\.\.|\*)?`)
	found := 0
	for _, pattern := range []string{"docs/contributing/*.md", "docs/guides/*.md", "docs/reference/*.md"} {
		pages, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, page := range pages {
			data, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			for _, test := range name.FindAllString(strings.Join(span.FindAllString(string(data), -1), ""), -1) {
				isPrefix := strings.TrimRight(test, "….*") != test // such as TestPods…
				if found++; !isPrefix && !defined[test] {
					t.Errorf("%s names %s, which no test file defines", page, test)
				}
			}
		}
	}
	if found < 20 {
		t.Fatalf("found only %d test names; check the patterns", found)
	}
}

func TestDocumentLinksResolve(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#]*)(?:#([^)]*))?\)`)
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "examples/*.md", "test/*/README.md"} {
		files, err := filepath.Glob(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range files {
			data, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range link.FindAllStringSubmatch(string(data), -1) {
				if strings.Contains(m[1], "://") {
					continue
				}
				target := file
				if m[1] != "" {
					target = filepath.Join(filepath.Dir(file), m[1])
				}
				if _, err := os.Stat(target); err != nil {
					t.Errorf("%s links to %s, which does not exist", file, m[1])
				} else if m[2] != "" && !slices.Contains(anchors(t, target), m[2]) {
					t.Errorf("%s links to %s, which has no heading %s", file, target, m[2])
				}
			}
		}
	}
}

// anchors returns the link anchors of a page's headings.
func anchors(t *testing.T, page string) []string {
	t.Helper()
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(string(data), -1) {
		plain := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		out = append(out, strings.ReplaceAll(plain, " ", "-"))
	}
	return out
}
