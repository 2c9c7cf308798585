package cli

import (
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
)

func readMigrationGuide(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/equivalents.md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestMigrationGuideManifests(t *testing.T) {
	var manifests string
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(readMigrationGuide(t), -1) {
		manifests += "---\n" + block[1]
	}
	if out, _, err := execute(t, manifests, "analyze", "-", "--fail-on", "warning"); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
	withoutSection := strings.Replace(manifests, ", sectionName: https", "", 1)
	for _, c := range []struct{ manifests, url, want string }{
		{manifests, "http://shop.example.com/a", "308 redirect to https://shop.example.com/a"},
		{manifests, "https://shop.example.com/a", "set strict-transport-security"},
		{withoutSection, "http://shop.example.com/a", "forward to default/shop:80"},
	} {
		if out, _, err := execute(t, c.manifests, "trace", c.url, "-"); err != nil || !strings.Contains(out, c.want) {
			t.Errorf("%s: %v: output lacks %q:\n%s", c.url, err, c.want, out)
		}
	}
}

func TestMigrationGuideNamesExistingFields(t *testing.T) {
	guide := readMigrationGuide(t)
	for kind, spec := range map[string]reflect.Type{
		"TrafficPolicy":     reflect.TypeFor[trafficv1.TrafficPolicySpec](),
		"AuthPolicy":        reflect.TypeFor[configv1.AuthPolicySpec](),
		"GatewayParameters": reflect.TypeFor[configv1.GatewayParametersSpec](),
	} {
		cells := regexp.MustCompile(`\| `+kind+" (`[^|]*`) \\|").FindAllStringSubmatch(guide, -1)
		if len(cells) == 0 {
			t.Errorf("the guide names no field of %s", kind)
		}
		for _, cell := range cells {
			for path := range strings.SplitSeq(strings.ReplaceAll(cell[1], "`", ""), ", ") {
				if !hasField(spec, path) {
					t.Errorf("%s has no field %s", kind, path)
				}
			}
		}
	}
}

// hasField reports whether a struct has the given path of JSON names.
func hasField(in reflect.Type, path string) bool {
	if in.Kind() == reflect.Pointer {
		in = in.Elem()
	}
	if in.Kind() != reflect.Struct {
		return false
	}
	first, rest, nested := strings.Cut(path, ".")
	for _, f := range reflect.VisibleFields(in) {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name == first {
			return !nested || hasField(f.Type, rest)
		}
	}
	return false
}
