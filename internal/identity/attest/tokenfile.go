// Package attest authenticates workloads in standalone mode, using random tokens stored in a file. It
// does not perform authorization.
package attest

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/atomicfile"
)

// Errors returned by TokenFile.
var (
	// ErrUnknownToken means that the token is not in the file. It wraps svid.ErrUnauthenticated.
	ErrUnknownToken = fmt.Errorf("unknown token: %w", svid.ErrUnauthenticated)
	// ErrExposed means that users other than its owner can access the token file. No token is accepted
	// until the permissions are fixed.
	ErrExposed = errors.New("token file is accessible to other users")
	// ErrMalformed means that the token file is not in the format written by WriteTokenFile.
	ErrMalformed = errors.New("malformed token file")
)

const (
	tokenBytes = 32      // random bytes in a generated token
	minToken   = 32      // minimum token length in bytes
	maxFile    = 1 << 20 // bytes
)

// Identity is the workload that a token authenticates.
type Identity = svid.Workload

// Entry maps a token to an identity.
type Entry struct {
	Token    svid.Token
	Identity Identity
}

// NewToken returns a new token of 256 random bits.
func NewToken() svid.Token {
	var b [tokenBytes]byte
	_, _ = rand.Read(b[:]) // does not fail
	return svid.TokenFromString(base64.RawURLEncoding.EncodeToString(b[:]))
}

// file is the JSON format of the token file.
type file struct {
	Tokens []line `json:"tokens"`
}

type line struct {
	Token          string `json:"token"`
	Namespace      string `json:"namespace"`
	ServiceAccount string `json:"serviceAccount"`
	Pod            string `json:"pod"`
	UID            string `json:"uid"`
	Node           string `json:"node"`
}

// WriteTokenFile validates the entries and atomically replaces the token file, with mode 0600.
func WriteTokenFile(path string, entries []Entry) error {
	out := file{Tokens: make([]line, len(entries))}
	for i, e := range entries {
		out.Tokens[i] = line{
			Token: e.Token.Reveal(), Namespace: e.Identity.Namespace, ServiceAccount: e.Identity.ServiceAccount,
			Pod: e.Identity.Pod.Name, UID: e.Identity.Pod.UID, Node: e.Identity.Pod.Node,
		}
	}
	if _, err := out.identities(); err != nil {
		return fmt.Errorf("write token file: %w", err)
	}
	text, err := json.MarshalIndent(out, "", "  ")
	if err != nil {
		return fmt.Errorf("write token file: %w", err)
	}
	return atomicfile.Write(path, append(text, '\n'), 0o600)
}

// identities validates the entries and indexes them by token hash.
func (f file) identities() (map[[sha256.Size]byte]Identity, error) {
	byHash := make(map[[sha256.Size]byte]Identity, len(f.Tokens))
	for i, l := range f.Tokens { // errors contain the index, never the token
		id := Identity{Namespace: l.Namespace, ServiceAccount: l.ServiceAccount, Pod: svid.Pod{Name: l.Pod, UID: l.UID, Node: l.Node}}
		if err := svid.CheckAccount(id.Namespace, id.ServiceAccount); err != nil {
			return nil, fmt.Errorf("%w: token %d: %w", ErrMalformed, i, err)
		}
		if err := id.Pod.Validate(); err != nil {
			return nil, fmt.Errorf("%w: token %d: %w", ErrMalformed, i, err)
		}
		if len(l.Token) < minToken {
			return nil, fmt.Errorf("%w: token %d is shorter than %d bytes", ErrMalformed, i, minToken)
		}
		hash := svid.TokenFromString(l.Token).Hash()
		if _, twice := byHash[hash]; twice {
			return nil, fmt.Errorf("%w: token %d is a duplicate", ErrMalformed, i)
		}
		byHash[hash] = id
	}
	return byHash, nil
}

// TokenFile authenticates tokens against a file, which it reloads when it changes. No token is
// accepted while the file is unreadable, malformed or accessible to other users.
type TokenFile struct {
	path string

	mu     sync.Mutex // guards the fields below; held while reading the file
	info   os.FileInfo
	byHash map[[sha256.Size]byte]Identity
}

// NewTokenFile returns a TokenFile for path. The file does not have to exist yet.
func NewTokenFile(path string) *TokenFile { return &TokenFile{path: path} }

// Attest returns the token's identity, or ErrUnknownToken. Any other error means that the token could
// not be checked. Tokens are looked up by SHA-256 hash, so timing does not reveal partial matches.
func (f *TokenFile) Attest(ctx context.Context, token svid.Token) (Identity, error) {
	if err := ctx.Err(); err != nil {
		return Identity{}, err
	}
	byHash, err := f.current()
	if err != nil {
		return Identity{}, fmt.Errorf("load token file: %w", err)
	}
	id, ok := byHash[token.Hash()]
	if !ok {
		return Identity{}, ErrUnknownToken
	}
	return id, nil
}

// Recognizes reports whether the token is currently in the file.
func (f *TokenFile) Recognizes(token svid.Token) bool {
	byHash, err := f.current()
	_, ok := byHash[token.Hash()]
	return err == nil && ok
}

// current returns the identities in the file, reloading it if it has changed.
func (f *TokenFile) current() (map[[sha256.Size]byte]Identity, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	in, err := os.OpenFile(f.path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }()
	info, err := in.Stat() // stat the open file, so that it cannot be swapped after the check
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular() || info.Size() > maxFile:
		return nil, fmt.Errorf("%w: must be a regular file of at most %d bytes", ErrMalformed, maxFile)
	case info.Mode().Perm()&0o077 != 0:
		return nil, fmt.Errorf("%w: mode is %#o; change it to 0600", ErrExposed, info.Mode().Perm())
	case f.byHash != nil && same(info, f.info):
		return f.byHash, nil
	}
	f.byHash = nil
	text, err := io.ReadAll(io.LimitReader(in, maxFile))
	if err != nil {
		return nil, err
	}
	byHash, err := decode(text)
	if err != nil {
		return nil, err
	}
	f.info, f.byHash = info, byHash
	return byHash, nil
}

func same(a, b os.FileInfo) bool {
	return os.SameFile(a, b) && a.Size() == b.Size() && a.ModTime().Equal(b.ModTime())
}

// decode parses the token file. It omits the JSON decoder's error text, which could contain a token.
func decode(text []byte) (map[[sha256.Size]byte]Identity, error) {
	var f file
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&f); err != nil {
		return nil, fmt.Errorf("%w: invalid JSON or unexpected structure near byte %d", ErrMalformed, dec.InputOffset())
	}
	if dec.More() {
		return nil, fmt.Errorf("%w: more than one document", ErrMalformed)
	}
	return f.identities()
}
