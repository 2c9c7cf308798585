package auth

import (
	"bytes"
	"crypto/sha1" //nolint:gosec // only the size of the hash is used
	"encoding/base64"
	"errors"
	"fmt"
	"unicode"
	"unicode/utf8"

	basicv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/basic_auth/v3"

	"aether.io/aether/internal/envoy/wire"
)

// Basic requires HTTP basic authentication.
type Basic struct {
	Users      []byte // from [ParseUsers]
	Realm      string
	UserHeader string // receives the user name; may be empty
}

func (b Basic) filter() *basicv3.BasicAuth {
	return &basicv3.BasicAuth{Users: wire.Bytes(b.Users), Realm: b.Realm, ForwardUsernameHeader: b.UserHeader}
}

// maxUsersSize limits a list of users, in bytes. Each route scope that uses the list holds a copy.
const maxUsersSize = 64 << 10

// ParseUsers validates a list of users in the htpasswd format, and returns it without comments and blank
// lines. Errors name only line numbers, because a malformed line may be a password.
func ParseUsers(htpasswd []byte) ([]byte, error) {
	if len(htpasswd) > maxUsersSize {
		return nil, fmt.Errorf("has %d bytes, but the limit is %d", len(htpasswd), maxUsersSize)
	}
	var users []byte
	lines := map[string]int{} // by user
	for i, line := range bytes.Split(htpasswd, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 || line[0] == '#' {
			continue
		}
		user, hash, _ := bytes.Cut(line, []byte(":"))
		if err := checkUser(user, hash); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		if first, repeated := lines[string(user)]; repeated {
			return nil, fmt.Errorf("line %d: the user is already listed in line %d", i+1, first)
		}
		lines[string(user)] = i + 1
		users = append(append(users, line...), '\n')
	}
	if len(users) == 0 {
		return nil, errors.New("lists no user")
	}
	return users, nil
}

func checkUser(user, hash []byte) error {
	encoded, isSHA := bytes.CutPrefix(hash, []byte("{SHA}"))
	sum, err := base64.StdEncoding.Strict().DecodeString(string(encoded))
	switch {
	case len(user) == 0 || len(hash) == 0:
		return errors.New("must have the form user:{SHA}hash")
	case !utf8.Valid(user) || bytes.ContainsFunc(user, unicode.IsControl) || len(bytes.TrimSpace(user)) < len(user):
		return errors.New("the user name must be UTF-8, without control characters or trailing spaces")
	case !isSHA:
		return errors.New(`Envoy supports only {SHA} password hashes; create the line with "htpasswd -s"`) //nolint:staticcheck // a proper name
	case err != nil || len(sum) != sha1.Size || len(encoded) != base64.StdEncoding.EncodedLen(sha1.Size):
		return errors.New("the hash must be a SHA-1 sum in base64")
	}
	return nil
}
