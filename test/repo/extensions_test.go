package repo_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/envoycache"
)

// extensionPattern matches the ways in which Go code selects an Envoy extension. Each alternative captures the name.
var extensionPattern = regexp.MustCompile(strings.Join([]string{
	`envoy/extensions/([\w/]+)/v\d\w*"`,
	`envoy\.extensions\.([\w.]+)\.v\d`,
	// The core API configures these clusters, load balancers, health checkers, matchers, tracers, sinks and formatters.
	`v3\.(?:Cluster|ApiConfigSource)_([A-Z_]+)\b`,
	`v3\.HealthCheck_(\w+HealthCheck)\{`,
	`v3\.(Http\w+MatchInput|(?:IP|Cel|ServerName)Matcher)\{`,
	`v3\.((?:OpenTelemetry|Zipkin|Datadog|XRay|SkyWalking|MetricsService)Config|(?:\w*Statsd|Hystrix)Sink)\{`,
	`(%(?:CEL|METADATA|XFCC_VALUE))\(`,
}, "|"))

func TestEnvoyExtensionsAreClassified(t *testing.T) {
	t.Chdir(repository)
	const path, metadata = "docs/reference/envoy-extensions.md", "Envoy's source/extensions/extensions_metadata.yaml"
	page := documents(t, path, ".md")[path]
	if !strings.Contains(page, "This list is for Envoy "+envoycache.Version+".") {
		t.Errorf("%s is not for Envoy %s: compare it with %s of that version, and update it", path, envoycache.Version, metadata)
	}
	used := map[string]string{} // a file that uses each extension
	for file, text := range documents(t, "internal", ".go") {
		if strings.HasSuffix(file, "_test.go") || !strings.Contains(file+text, "envoy/") {
			continue
		}
		for _, match := range extensionPattern.FindAllStringSubmatch(text, -1) {
			used[strings.ReplaceAll(slices.Max(match[1:]), "/", ".")] = file // only one group is not empty
		}
	}
	for name, file := range used {
		if !strings.Contains(page, "`"+name+"`") {
			t.Errorf("%s uses %s: add it to %s, with its status and posture from %s", file, name, path, metadata)
		}
	}
	_, tables, _ := strings.Cut(page, "\n## ")
	for _, match := range regexp.MustCompile("`(\\w+\\.[\\w.]+|[%A-Z]\\w+)`").FindAllStringSubmatch(tables, -1) {
		if used[match[1]] == "" {
			t.Errorf("%s lists %s, which Aether does not use", path, match[1])
		}
	}
}
