package main

import (
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestFieldRowsShowRangesAndRules(t *testing.T) {
	var s schema
	if err := yaml.Unmarshal([]byte(`
properties:
  a:
    description: |-
      Two
      lines | one cell.
    type: object
    x-kubernetes-validations: [{rule: "true", message: no b without c}]
    properties:
      b: {type: integer, minimum: 0, maximum: 4294967295, description: Default 3.}
      c: {type: array, maxItems: 4, items: {type: string, format: cidr}}
      mode: {type: string, enum: [Shared, "Off"]}
      affinity: {type: object, properties: {podAffinity: {type: object}}}
`), &s); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	rows(&b, "", s)
	want := "| `a` | object | Two lines \\| one cell. Rule: no b without c. |\n" +
		"| `a.affinity` | Affinity of a Pod |  |\n" +
		"| `a.b` | integer, 0 to 4294967295 | Default 3. |\n" +
		"| `a.c` | list of cidr, at most 4 |  |\n" +
		"| `a.mode` | `Shared`, `Off` |  |\n"
	if got := b.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestFieldRowsMarkRequiredFields(t *testing.T) {
	var s schema
	if err := yaml.Unmarshal([]byte(`
required: [name, affinity]
properties:
  affinity: {type: object}
  name: {type: string}
  rules: {type: array, items: {type: object, required: [port], properties: {name: {type: string}, port: {type: integer}}}}
`), &s); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	rows(&b, "", s)
	want := "| `affinity` | Affinity of a Pod; **required** |  |\n" +
		"| `name` | string; **required** |  |\n" +
		"| `rules` | list of object |  |\n" +
		"| `rules[].name` | string |  |\n" +
		"| `rules[].port` | integer; **required** |  |\n"
	if got := b.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestSubcommandsAreParsedFromHelp(t *testing.T) {
	text := "Usage:\n  x [command]\n\nAvailable Commands:\n  completion  Generate\n  get         Show\n  help        Help\n  status      Tell\n\nFlags:\n  -h\n"
	if got := subcommands(text); !slices.Equal(got, []string{"get", "status"}) {
		t.Errorf("got %v", got)
	}
	grouped := "Inspection Commands:\n  top  Show\n\nOther Commands:\n  get  List\n  help  Help\n\nFlags:\n  -h\n"
	if got := subcommands(grouped); !slices.Equal(got, []string{"get", "top"}) {
		t.Errorf("got %v from groups", got)
	}
	if got := subcommands("Flags:\n"); got != nil {
		t.Errorf("a program without commands has %v", got)
	}
}

func TestCodeTableLinksToHeadings(t *testing.T) {
	page := codesPage([]explanation{{Code: "AET0001", Severity: "error", Title: "a | b", Meaning: "It is so.", Mend: "Fix it.", Scope: "with -A", Example: "a: 1\n", Mended: "a: 2\n"}})
	for _, want := range []string{"| [AET0001](#aet0001) | error | a \\| b |\n", "\n## AET0001\n\n*error*: a | b.\n", "Reported only with -A.", "```yaml\na: 1\n```\n\nFixed:\n\n```yaml\na: 2\n```"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}
