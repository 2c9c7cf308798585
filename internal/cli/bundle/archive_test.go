package bundle_test

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/cli/bundle"
	"aether.io/aether/test/framework/canary"
	"aether.io/aether/test/framework/must"
)

func write(t *testing.T, a *bundle.Archive, limit int) canary.Archive {
	t.Helper()
	path := filepath.Join(t.TempDir(), "out.tar.gz")
	must.NoError(t, bundle.CreateFile(path, func(w io.Writer) error {
		_, err := a.Write(w, limit, time.Now())
		return err
	}))
	return canary.Read(t, path)
}

func TestMessagesAreMasked(t *testing.T) {
	const object = `{"metadata": {"name": "production"}, "spec": {"hostnames": ["shop.example.com"], "set": [
		{"value": "production"}, {"value": "staging"}, {"value": "s3cret/+value"}, {"value": 12345678}, {"value": "2026-01-02T03:04:05Z"},
		{"value": "https://shop.example.com"}, {"value": "proxy_set_header X-Key k3y-in-snippet;"}]}}`
	encoded := base64.RawStdEncoding.EncodeToString([]byte("s3cret/+value"))
	for message, want := range map[string]string{
		"uses s3cret/+value, s3cret%2F%2Bvalue and " + encoded:             "uses [masked], [masked] and [masked]",
		"proxy_set_header cannot use k3y-in-snippet or 12345678":           "proxy_set_header cannot use [masked] or [masked]",
		"started at 2026-01-02T03:04:05.678Z":                              "",
		"staging is not staging-gateway":                                   "[masked] is not staging-gateway",
		`"production" serves shop.example.com`:                             "",
		"the pod's node rejects 'abc', \"d\\\"ef\" and `ghi`":              "the pod's node rejects '[masked]', \"[masked]\" and `[masked]`",
		`an abridged "quotat…`:                                             `an abridged "[masked]`,
		`value "x1": supported values: "Exact", "Prefix"; got "y2"`:        `value "[masked]": supported values: "Exact", "Prefix"; got "[masked]"`,
		`run "aetherctl ca status" for basic authentication`:               "",
		"sent Bearer abc123 and basic YW5uOnB3":                            "sent Bearer [masked] and basic [masked]",
		"a[server-snippet]: line 3: pa55word: proxy_pass is not supported": "a[server-snippet]: line 3: [masked]: proxy_pass is not supported",
		"sent Cookie: a=b; c=d":                                            "sent Cookie: [masked]",
		"got eyJhbGciOiJub25lIn0.eyJhIjoxfQ.c2ln back":                     "got [masked] back",
		"get https://ann:p@ss@host/path?abc failed, as did /p?a=b":         "get https://[masked]@host/path?[masked] failed, as did /p?[masked]",
		"ann:$2y$05$abcdefghijk with client_secret=abc":                    "ann:[masked] with client_secret=[masked]",
		"a -----BEGIN PRIVATE KEY-----\nYWJj\n-----END PRIVATE KEY----- b": "a [masked] b",
		"a -----BEGIN EC PRIVATE KEY-----\nYWJj\nZGVm":                     "a [masked]",
	} {
		a := bundle.New()
		a.AddText("message", message) // the object comes later, and still applies
		must.NoError(t, a.AddObjects("object.json", json.RawMessage(object)))
		if want == "" {
			want = message
		}
		if got := write(t, a, 1<<20)["message"]; got != want {
			t.Errorf("%q became\n%q, want\n%q", message, got, want)
		}
	}
}

func TestURLsLoseTheirCredentials(t *testing.T) {
	for url, want := range map[string]string{
		"https://host/a@b":        "https://[masked]@b",
		"https://ann:p/w@host/a":  "https://[masked]@host/a",
		"https://ann:p?w@host/a":  "https://[masked]",
		"ann:pw@host:4317":        "[masked]@host:4317",
		"https://host/a#fragment": "https://host/a#[masked]",
		"/a@b?token":              "/a@b?[masked]",
	} {
		a := bundle.New()
		must.NoError(t, a.AddObjects("object.json", map[string]string{"url": url}))
		write(t, a, 1<<20).Has(t, "object.json", fmt.Sprintf("%q", want))
	}
}

func TestLogsKeepOnlyWholeLinesOfTheProgram(t *testing.T) {
	const envoy = "[2026-01-02 03:04:05.678][1][warning][config] "
	for name, test := range map[string]struct {
		program   bundle.Program
		log, want string
	}{
		"Envoy's escapes hide no quotation": {bundle.Envoy, envoy + `value: \"abc\" is bad` + "\nGET /abc\n", envoy + `value: "[masked]" is bad` + "\n"},
		"a record stays JSON":               {bundle.Aether, `{"msg":"bad \"abc\"","token":"abc","n":1}` + "\n", `{"msg":"bad \"[masked]\"","token":"[masked]","n":1}` + "\n"},
		"the newest lines remain":           {bundle.Aether, "a\nb\n" + strings.Repeat("c", 1<<16) + "\nunfinished", "b\n[a long line is omitted]\n"},
	} {
		a := bundle.New()
		a.AddLog("log", must.Get(bundle.Tail(strings.NewReader(test.log), test.program, 2))(t))
		if got := write(t, a, 1<<20)["log"]; got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestNamesStayInsideTheArchive(t *testing.T) {
	a := bundle.New()
	names := []string{"../../etc/passwd", "/etc/passwd", `..\..\a`, "a\n\x00b", "a??b", "", "index.json", bundle.Name("pods", "../..", strings.Repeat("n", 300))}
	for _, name := range names {
		a.AddText(name, "{}")
	}
	got := write(t, a, 1<<20)
	if got.Has(t, bundle.IndexName, "_./_./etc/passwd"); len(got) != len(names)+1 {
		t.Errorf("got %d members for %d parts:\n%s", len(got), len(names), got[bundle.IndexName])
	}
}

func TestTheLargestPartsAreShortened(t *testing.T) {
	var lines []string
	for n := range 1000 {
		lines = append(lines, fmt.Sprintf("line %d\n", n))
	}
	a := bundle.New()
	a.AddText("small", "whole")
	a.AddLog("log", lines)
	must.NoError(t, errors.Join(a.AddReport("list.json", lines), a.AddReport("one.json", map[string][]string{"lines": lines})))
	got := write(t, a, 3000)
	got.Has(t, "small", "whole")
	got.Has(t, "log", "line 999")
	got.Has(t, "list.json", "line 0")
	got.Misses(t, "log", "of 1000 entries")
	got.Misses(t, "one.json", "has 0 of 1")
	if size := len(got["small"] + got["log"] + got["list.json"] + got["one.json"]); size > 3000 {
		t.Errorf("the parts have %d bytes", size)
	}
}

func TestCreateFileLeavesOnlyAWholeFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "out")
	if err := bundle.CreateFile(path, func(io.Writer) error { return io.ErrShortWrite }); !errors.Is(err, io.ErrShortWrite) {
		t.Errorf("got %v, want the writer's error", err)
	}
	if left := must.Get(os.ReadDir(dir))(t); len(left) > 0 {
		t.Errorf("a failure left %v", left)
	}
	err := bundle.CreateFile(path, func(io.Writer) error { return os.WriteFile(path, []byte("other"), 0o600) })
	if text := must.Get(os.ReadFile(path))(t); err == nil || string(text) != "other" {
		t.Errorf("a file that appeared meanwhile has %q, and the error is %v", text, err)
	}
}
