package auth

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"maps"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// coordinateSizes has the length in bytes of a coordinate on each curve (RFC 7518, 6.2.1.2).
var coordinateSizes = map[string]int{"P-256": 32, "P-384": 48, "P-521": 66}

var toRawURLAlphabet = strings.NewReplacer("+", "-", "/", "_", "=", "")

// ReadKey reads a JSON Web Key, and tolerates the mistakes that providers make: padded or standard base64,
// coordinates of the wrong length, and malformed certificates or thumbprints. It sets Use even if it returns
// an error, so that callers can skip encryption keys of unknown types.
func ReadKey(text []byte) (jose.JSONWebKey, error) {
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil {
		return jose.JSONWebKey{}, err
	}
	member := func(name string) (value string) {
		_ = json.Unmarshal(members[name], &value) // go-jose rejects a member of another type below
		return value
	}
	maps.DeleteFunc(members, func(name string, _ json.RawMessage) bool { return strings.HasPrefix(name, "x5") })
	for _, name := range []string{"n", "e", "x", "y"} {
		if number := member(name); number != "" {
			members[name], _ = json.Marshal(normalizeNumber(number, coordinateSizes[member("crv")])) // every string can be encoded
		}
	}
	var key jose.JSONWebKey
	text, err := json.Marshal(members)
	if err == nil {
		err = key.UnmarshalJSON(text)
	}
	if err != nil {
		return jose.JSONWebKey{Use: member("use")}, err
	}
	return key, nil
}

// normalizeNumber returns a number in unpadded base64url. Unless size is 0, it adds or removes leading zeros to reach it.
func normalizeNumber(text string, size int) string {
	text = toRawURLAlphabet.Replace(text)
	number, err := base64.RawURLEncoding.DecodeString(text)
	if number = bytes.TrimLeft(number, "\x00"); err != nil || size == 0 || len(number) > size {
		return text
	}
	return base64.RawURLEncoding.EncodeToString(append(make([]byte, size-len(number), size), number...))
}
