package auth_test

import (
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/auth"
)

const point = `"kty":"OKP","crv":"Ed25519","x":"WGZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmZmY"`

func TestParseKeys(t *testing.T) {
	got, _, err := auth.ParseKeys([]byte(`{"keys": [{` + point + `, "use": "enc"}, {"kty": "OKP", "crv": "X25519", "use": "enc"},
		{` + point + `, "use": "sig", "note": "hunter2"}]}`))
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
		"a list as the use": {`{"keys": [{` + point + `, "use": ["hunter2"]}]}`, "key 0 is not a valid"},
		"a list as the alg": {`{"keys": [{` + point + `, "alg": ["hunter2"]}]}`, "key 0 is not a valid"},
		"too large":         {strings.Repeat("hunter2", 10_000), "the limit is 65536"},
	} {
		t.Run(name, func(t *testing.T) {
			_, _, err := auth.ParseKeys([]byte(c.text))
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("got %v, want %q and none of the input", err, c.want)
			}
		})
	}
}

func TestParseKeysSkipsUnusableKeys(t *testing.T) {
	for _, key := range []string{
		`{"kty": "EC", "crv": "secp256k1", "x": "hunter2", "y": "hunter2"}`, `{"kty": "OKP", "crv": "Ed448", "x": "hunter2"}`,
		`{"kty": "hunter2"}`, `{"kty": "RSA", "n": "hunter21", "e": "AQAB"}`, `{` + point + `, "alg": "hunter2"}`, `"hunter2"`, `null`,
	} {
		got, warning, err := auth.ParseKeys([]byte(`{"keys": [` + key + `, {` + point + `}]}`))
		if err != nil || got != `{"keys":[{`+point+`}]}` || !strings.Contains(warning, "key 0") || strings.Contains(warning, "hunter2") {
			t.Errorf("%s: got %s, %q, %v", key, got, warning, err)
		}
	}
}

// Whatever the parser accepts must pass it again unchanged.
func FuzzKeys(f *testing.F) {
	f.Add([]byte(`{"keys": [{` + point + `}]}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		if keys, _, err := auth.ParseKeys(text); err == nil {
			if again, _, err := auth.ParseKeys([]byte(keys)); err != nil || again != keys {
				t.Errorf("keys %s became %s, %v", keys, again, err)
			}
		}
	})
}

func TestExpansionIsLimited(t *testing.T) {
	v := auth.Variables{Header: map[string][]string{"A": {strings.Repeat("x", 50<<10)}}}
	if _, err := v.Expand(map[string]string{"a": "$http_a$http_a", "b": "$http_a"}); err == nil {
		t.Error("150 KiB of variables are accepted")
	}
}
