// Package canary reads the archive of "aetherctl bundle", and looks for the secrets that a test has planted.
package canary

import (
	"archive/tar"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/bundle"
	"aether.io/aether/test/framework/must"
)

// Archive holds the text of each member, by its name below the root directory.
type Archive map[string]string

// Read reads an archive. It checks the file's mode, the members' names, and the syntax of JSON members.
func Read(t testing.TB, path string) Archive {
	t.Helper()
	f := must.Get(os.Open(path))(t)
	defer f.Close()
	if mode := must.Get(f.Stat())(t).Mode(); mode != 0o600 {
		t.Errorf("%s has mode %s, want 0600", path, mode)
	}
	out := Archive{}
	for in := tar.NewReader(must.Get(gzip.NewReader(f))(t)); ; {
		header, err := in.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		must.NoError(t, err)
		name, inRoot := strings.CutPrefix(header.Name, bundle.Root+"/")
		text := must.Get(io.ReadAll(in))(t)
		if !inRoot || !filepath.IsLocal(name) || header.Typeflag != tar.TypeReg || out[name] != "" {
			t.Errorf("member %q is unsafe", header.Name)
		}
		if strings.HasSuffix(name, ".json") && !json.Valid(text) {
			t.Errorf("member %s is not JSON", name)
		}
		out[name] = string(text)
	}
}

// In returns the canaries in a text. They are the words that start with "Canary".
func In(text string) []string { return regexp.MustCompile(`Canary\w+`).FindAllString(text, -1) }

// Lacks checks that no member has one of the secrets, as it is or within base64 at any offset.
func (a Archive) Lacks(t testing.TB, secrets ...string) {
	t.Helper()
	for _, secret := range secrets {
		forms := []string{secret}
		for offset := range 3 {
			aligned := secret[offset:]
			forms = append(forms, base64.StdEncoding.EncodeToString([]byte(aligned[:len(aligned)/3*3])))
		}
		for name, text := range a {
			for _, form := range forms {
				if at := strings.Index(text, form); at >= 0 {
					t.Errorf("%s has the secret %s: %q", name, secret, text[max(0, at-80):at+len(form)])
				}
			}
		}
	}
}

// Has checks that a member exists and has each of the texts.
func (a Archive) Has(t testing.TB, name string, texts ...string) {
	t.Helper()
	got, found := a[name]
	if !found {
		t.Errorf("the archive has no %s; its index is:\n%s", name, a[bundle.IndexName])
		return
	}
	for _, text := range texts {
		if !strings.Contains(got, text) {
			t.Errorf("%s lacks %q:\n%s", name, text, got)
		}
	}
}

// Misses checks that the index lists a part as missing, with a reason that has the text.
func (a Archive) Misses(t testing.TB, name, reason string) {
	t.Helper()
	var index bundle.Index
	must.NoError(t, json.Unmarshal([]byte(a[bundle.IndexName]), &index))
	for _, gap := range index.Missing {
		if gap.Name == name && strings.Contains(gap.Reason, reason) {
			return
		}
	}
	t.Errorf("the index does not list %s as missing because of %q: %+v", name, reason, index.Missing)
}
