package auth_test

import (
	"bytes"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/auth"
)

const hash = "{SHA}w0mcJylzCn+AfvuGdqkty2+KP48="

func TestParseUsers(t *testing.T) {
	got, err := auth.ParseUsers([]byte("# staff\r\n\r\nann:" + hash + "\r\n bob:" + hash))
	if want := "ann:" + hash + "\nbob:" + hash + "\n"; err != nil || string(got) != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	for name, c := range map[string]struct{ text, want string }{
		"only comments":        {"# hunter2\n", "lists no user"},
		"a bare password":      {"\nhunter2", "line 2: must have the form"},
		"a plaintext password": {"ann:hunter2", "htpasswd -s"},
		"bcrypt":               {"ann:$2y$05$hunter2", "htpasswd -s"},
		"a short hash":         {"ann:{SHA}hunter2=", "SHA-1 sum"},
		"no user":              {":" + hash, "must have the form"},
		"a control character":  {"hunter2\x00:" + hash, "control characters"},
		"a repeated user":      {"hunter2:" + hash + "\nhunter2:" + hash, "line 2: the user is already listed in line 1"},
		"too large":            {strings.Repeat("hunter2", 10_000), "the limit is 65536"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := auth.ParseUsers([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v, want %q and none of the input", err, c.want)
			}
		})
	}
}

const point = `"kty":"OKP","crv":"Ed25519","x":"WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY"`

func TestParseKeys(t *testing.T) {
	got, err := auth.ParseKeys([]byte(`{"keys": [{` + point + `, "use": "enc"}, {` + point + `, "use": "sig", "note": "hunter2"}]}`))
	if want := `{"keys":[{` + point + `}]}`; err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	for name, c := range map[string]struct{ text, want string }{
		"not JSON":          {`hunter2`, "must be a JSON Web Key Set"},
		"a single key":      {`{` + point + `}`, "no signature key"},
		"an unknown type":   {`{"keys": [{"kty": "hunter2"}]}`, "key 0 is not a valid"},
		"a symmetric key":   {`{"keys": [{"kty": "oct", "k": "hunter22"}]}`, "private or symmetric"},
		"a short RSA key":   {`{"keys": [{"kty": "RSA", "n": "hunter21", "e": "AQAB"}]}`, "at least 2048 bits"},
		"a wrong algorithm": {`{"keys": [{` + point + `, "alg": "hunter2"}]}`, "[EdDSA]"},
		"too large":         {strings.Repeat("hunter2", 10_000), "the limit is 65536"},
	} {
		t.Run(name, func(t *testing.T) {
			if _, err := auth.ParseKeys([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v, want %q and none of the input", err, c.want)
			}
		})
	}
}

// Whatever a parser accepts must pass it again unchanged.
func FuzzCredentials(f *testing.F) {
	f.Add([]byte("ann:" + hash))
	f.Add([]byte(`{"keys": [{` + point + `}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if users, err := auth.ParseUsers(text); err == nil {
			if again, err := auth.ParseUsers(users); err != nil || !bytes.Equal(again, users) {
				t.Errorf("users %q became %q, %v", users, again, err)
			}
		}
		if keys, err := auth.ParseKeys(text); err == nil {
			if again, err := auth.ParseKeys([]byte(keys)); err != nil || again != keys {
				t.Errorf("keys %s became %s, %v", keys, again, err)
			}
		}
	})
}
