package session

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"time"
	"unicode/utf8"
)

// maxDecoded limits a session before compression, in bytes.
const maxDecoded = 128 << 10

// stored is a session in a cookie, before compression. Proxies of different versions exchange it.
type stored struct {
	Expiry   int64       `json:"e"` // Unix milliseconds
	Tokens   [3][]string `json:"t"` // ID, access and refresh token; see split
	UserInfo string      `json:"u,omitempty"`
}

func encode(s Session) ([]byte, error) {
	text, err := json.Marshal(stored{s.Expiry.UnixMilli(), [3][]string{split(s.IDToken), split(s.AccessToken), split(s.RefreshToken)}, s.UserInfo})
	if err != nil {
		return nil, err
	}
	if len(text) > maxDecoded {
		return nil, errors.New("the tokens exceed 128 KiB")
	}
	var out bytes.Buffer
	w, err := flate.NewWriter(&out, flate.DefaultCompression)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(text)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

func decode(data []byte) (Session, error) {
	var s stored
	err := json.NewDecoder(io.LimitReader(flate.NewReader(bytes.NewReader(data)), maxDecoded)).Decode(&s)
	return Session{Expiry: time.UnixMilli(s.Expiry), IDToken: join(s.Tokens[0]), AccessToken: join(s.Tokens[1]), RefreshToken: join(s.Tokens[2]), UserInfo: s.UserInfo}, err
}

// split returns the three parts of a JWT with its claims decoded, or any other token whole. The claims then
// compress well, and those that two tokens share take the space of one.
func split(token string) []string {
	if parts := strings.Split(token, "."); len(parts) == 3 {
		claims, err := base64.RawURLEncoding.DecodeString(parts[1])
		if parts[1] = string(claims); err == nil && utf8.Valid(claims) && join(parts) == token {
			return parts
		}
	}
	return []string{token}
}

func join(parts []string) string {
	if len(parts) != 3 {
		return strings.Join(parts, "")
	}
	return parts[0] + "." + base64.RawURLEncoding.EncodeToString([]byte(parts[1])) + "." + parts[2]
}
