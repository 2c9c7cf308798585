package svid

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
)

const redacted = "REDACTED"

// Token is a bearer token that is redacted when printed, logged or encoded. Only Reveal returns its
// value. The value is behind a pointer because fmt prints unexported struct fields without calling
// their methods.
type Token struct{ text *string }

// TokenFromString wraps the text of a token.
func TokenFromString(s string) Token { return Token{text: &s} }

// Reveal returns the token's value. Use it only to send or store the token.
func (t Token) Reveal() string {
	if t.text == nil {
		return ""
	}
	return *t.text
}

// IsZero reports whether the token is empty.
func (t Token) IsZero() bool { return t.Reveal() == "" }

// Hash returns the token's SHA-256 hash, for lookups and comparisons.
func (t Token) Hash() [sha256.Size]byte { return sha256.Sum256([]byte(t.Reveal())) }

// String returns "REDACTED".
func (t Token) String() string { return redacted }

// GoString returns "REDACTED".
func (t Token) GoString() string { return redacted }

// Format writes "REDACTED" for every verb.
func (t Token) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(redacted)) }

// MarshalText returns "REDACTED".
func (t Token) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// LogValue returns "REDACTED".
func (t Token) LogValue() slog.Value { return slog.StringValue(redacted) }
