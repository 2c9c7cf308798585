package loader_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"unicode/utf16"
)

const shop = `apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop # the “new” shop
  annotations: {note: "open 9–5"}
spec:
  parentRefs:
  - name: web
  hostnames: [a-b.example]
`

func TestPastedCharactersAreNamed(t *testing.T) {
	for name, c := range map[string]struct{ from, to, want string }{
		"indentation":     {"  parentRefs", "\u00a0\u00a0parentRefs", "line 7, column 1 has a no-break space (U+00A0)"},
		"after a colon":   {"kind: ", "kind:\u00a0", "line 2, column 6 has a no-break space"},
		"in the kind":     {"HTTPRoute", "HTTPRoute\u200b", "line 2, column 16 has a zero-width space"},
		"in a field name": {"hostnames", "host\u200bnames", "line 9, column 7 has a zero-width space"},
		"joined files":    {"apiVersion", "---\n\ufeffapiVersion", "line 2, column 1 has a byte order mark"},
		"valid reference": {"web", "“web”", "line 8, column 11 has a curly quote"},
		"invalid value":   {"a-b", "a–b", "line 9, column 16 has an en dash"},
		"list marker":     {"- name", "– name", "line 8, column 3 has an en dash"},
		"tab":             {"  hostnames", "\thostnames", "line 9, column 1 has a tab"},
		"colon":           {"spec:", "spec：", "line 6, column 5 has a full-width colon"},
		"code fence":      {"apiVersion", "```yaml\napiVersion", "line 1, column 1 has a Markdown code fence"},
		"Latin-1":         {"web", "w\xe9b", "line 8, column 12 has byte 0xE9"},
		"unmarked UTF-16": {"api", "a\x00p\x00i\x00", "line 1, column 2 has a NUL byte, so the file may be UTF-16"},
	} {
		if got := fmt.Sprint(read(t, "a.yaml", strings.Replace(shop, c.from, c.to, 1))[0].Problems); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
	if got := fmt.Sprint(read(t, "a.json", "{}\n{\n\t“kind”: 1}")[0].Problems); !strings.Contains(got, "line 3, column 2 has a curly quote") {
		t.Errorf("JSON: got %s", got)
	}
}

func TestHarmlessCharactersAreNotBlamed(t *testing.T) {
	for _, text := range []string{shop, shop + "  rules: [", shop + "  rules: 1", strings.Replace(shop, "web", `"web\u00a0"`, 1)} {
		if got := fmt.Sprint(read(t, "a.yaml", text)[0].Problems); strings.Contains(got, "U+") {
			t.Errorf("got %s for\n%s", got, text)
		}
	}
}

func TestEncodingsKeepEveryDocument(t *testing.T) {
	text := shop + "---\n" + shop
	wide := func(order binary.AppendByteOrder) string {
		var out []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			out = order.AppendUint16(out, unit)
		}
		return string(out)
	}
	for name, data := range map[string]string{
		"UTF-16LE": wide(binary.LittleEndian), "UTF-16BE": wide(binary.BigEndian), "BOM": "\ufeff" + text,
		"CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "CR": strings.ReplaceAll(text, "\n", "\r"),
	} {
		if got := read(t, "a.yaml", data); len(got) != 2 || got[1].Object == nil || got[1].Line("spec") != 16 {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestDamagedManifestsAreRejected(t *testing.T) {
	for name, text := range map[string]string{
		"no apiVersion":    "kind: HTTPRoute\n",
		"no kind":          "apiVersion: gateway.networking.k8s.io/v1\n",
		"neither":          "metadata: {name: a}\nspec: {}\n",
		"only a spec":      "spec: {parentRefs: []}\n",
		"both misspelled":  "apiversion: v1\nknid: Service\n",
		"swapped letters":  strings.Replace(shop, "HTTPRoute", "HTTPRotue", 1),
		"padded kind":      strings.Replace(shop, "HTTPRoute", "' HTTPRoute '", 1),
		"core kind":        "apiVersion: v1\nkind: service\nmetadata: {name: a}\n",
		"unserved version": strings.Replace(shop, "/v1", "/v2", 1),
		"bare list":        "- {apiVersion: v1, kind: Service}\n",
		"after a scalar":   "title\n---\n" + shop,
		"no ASCII colon":   "apiVersion：v1\nkind：Service\n",
		"stray template":   strings.Replace(shop, "web", "{{ .Values.gateway }}", 1),
		"ExternalAuth":     shop + "  rules: [{filters: [{type: ExternalAuth, externalAuth: {}}]}]",
		"duplicate key":    shop + "spec: {}\n",
	} {
		if d := read(t, "a.yaml", text)[0]; d.Skipped || d.Object != nil || !d.Problems[0].Rejected {
			t.Errorf("%s: got %+v", name, d)
		}
	}
}

func TestLeftoverExternalAuthKeyIsDropped(t *testing.T) {
	d := read(t, "a.yaml", shop+"  rules: [{filters: [{type: RequestHeaderModifier, requestHeaderModifier: {remove: [a]}, externalAuth: {}}]}]")[0]
	if d.Object == nil || len(d.Problems) != 1 || !d.Problems[0].Unknown {
		t.Errorf("got %+v, want the route and one unknown field", d)
	}
}
