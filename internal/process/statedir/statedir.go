// Package statedir defines the paths in a standalone instance's state directory, which holds the files
// and sockets that its processes share.
package statedir

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"aether.io/aether/internal/process/filelock"
)

// ErrInUse means that another instance has locked the directory.
var ErrInUse = errors.New("another instance runs on this state directory")

// ErrExposed means that another user could modify the directory's contents.
var ErrExposed = errors.New("must be owned by the current user and not writable by group or others")

// maxSocketPath is the longest path that fits in a sockaddr_un, excluding the terminating NUL.
const maxSocketPath = 107

// Dir is a state directory. Paths are absolute.
type Dir struct{ root string }

// Of returns the state directory at path.
func Of(path string) (Dir, error) {
	abs, err := filepath.Abs(path)
	if err != nil {
		return Dir{}, fmt.Errorf("state directory: %w", err)
	}
	return Dir{root: abs}, nil
}

// For returns the default state directory for the manifests in dir. It is under base, the user's state
// directory, and its name combines dir's name with a hash of dir's full path.
func For(base, dir string) (Dir, error) {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return Dir{}, fmt.Errorf("manifest directory: %w", err)
	}
	if real, err := filepath.EvalSymlinks(abs); err == nil {
		abs = real
	}
	sum := sha256.Sum256([]byte(abs))
	return Dir{root: filepath.Join(base, "aether", filepath.Base(abs)+"-"+hex.EncodeToString(sum[:4]))}, nil
}

// Paths within the state directory.
func (d Dir) Root() string               { return d.root }
func (d Dir) Ready() string              { return filepath.Join(d.root, "ready") }  // exists while the instance is ready
func (d Dir) Status() string             { return filepath.Join(d.root, "status") } // <kind>/<ns>/<name>.yaml
func (d Dir) PIDFile(name string) string { return filepath.Join(d.root, "pids", name) }
func (d Dir) Log(name string) string     { return filepath.Join(d.root, "logs", name+".log") }
func (d Dir) CA() string                 { return filepath.Join(d.root, "ca") } // tls.crt, tls.key
func (d Dir) CARotation() string         { return filepath.Join(d.root, "ca-rotation.json") }
func (d Dir) TrustBundle() string        { return filepath.Join(d.root, "trust-bundle", "ca.crt") }
func (d Dir) Tokens() string             { return filepath.Join(d.root, "tokens.json") } // tokens that the controller accepts
func (d Dir) Token() string              { return filepath.Join(d.root, "discovery-token", "token") }
func (d Dir) Quarantine() string         { return filepath.Join(d.root, "convictions.json") } // quarantine entries
func (d Dir) Served() string             { return filepath.Join(d.root, "served.json") }      // parameters that each Gateway was last served with
func (d Dir) LastGood() string           { return filepath.Join(d.root, "last-good-proxy") }
func (d Dir) Bootstrap() string          { return filepath.Join(d.root, "envoy", "bootstrap.json") }
func (d Dir) Settings() string           { return filepath.Join(d.root, "settings.json") } // settings of the running instance

// Socket paths. After Open, they are short enough for a Unix socket address.
func (d Dir) ControllerSocket() string { return filepath.Join(d.sockets(), "controller.sock") }
func (d Dir) ProxySocket() string      { return filepath.Join(d.sockets(), "proxy.sock") }
func (d Dir) XDSSocket() string        { return filepath.Join(d.sockets(), "xds.sock") }
func (d Dir) AdminSocket() string      { return filepath.Join(d.sockets(), "admin.sock") }

// run returns the socket directory, which may be a symlink to a shorter path.
func (d Dir) run() string { return filepath.Join(d.root, "run") }

func (d Dir) sockets() string {
	if target, err := os.Readlink(d.run()); err == nil {
		return target
	}
	return d.run()
}

// Open creates the directory and locks it until release is called. It returns ErrInUse if another
// process holds the lock, and ErrExposed if another user could plant a token, CA or symlink in it.
func (d Dir) Open() (release func(), err error) {
	for _, sub := range []string{"", "pids", "logs", "trust-bundle", "discovery-token", "envoy"} {
		if err := os.MkdirAll(filepath.Join(d.root, sub), 0o700); err != nil {
			return nil, fmt.Errorf("state directory: %w", err)
		}
		if !private(filepath.Join(d.root, sub)) {
			return nil, fmt.Errorf("state directory %s: %w", filepath.Join(d.root, sub), ErrExposed)
		}
	}
	lock, err := os.OpenFile(filepath.Join(d.root, "lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	if err := filelock.Try(lock); err != nil {
		_ = lock.Close()
		if errors.Is(err, filelock.ErrLocked) {
			err = ErrInUse
		}
		return nil, fmt.Errorf("%s: %w", d.root, err)
	}
	clean, err := d.prepareSocketDir()
	if err != nil {
		_ = lock.Close()
		return nil, err
	}
	return func() { clean(); _ = lock.Close() }, nil
}

// ID returns the directory's identity. It fails if the directory does not exist or was never opened.
func (d Dir) ID() (ID, error) {
	info, err := os.Stat(filepath.Join(d.root, "lock"))
	return ID{info}, err
}

// ID distinguishes a state directory from one created later at the same path.
type ID struct{ lock os.FileInfo }

// Same reports whether m and o identify the same directory. The lock file is never written, so its
// modification time detects a reused inode number.
func (m ID) Same(o ID) bool {
	return os.SameFile(m.lock, o.lock) && m.lock.ModTime().Equal(o.lock.ModTime())
}

// ValidateOutside returns an error if the state directory is inside the manifest directory dir, where its files
// would be read as manifests. Hidden subdirectories are not read, so they are allowed.
func (d Dir) ValidateOutside(dir string) error {
	inside, err := filepath.Rel(resolve(dir), resolve(d.root))
	if err != nil {
		return fmt.Errorf("state directory: %w", err)
	}
	if inside == "." || (!strings.HasPrefix(inside, ".") && !strings.Contains(inside, string(filepath.Separator)+".")) {
		return fmt.Errorf("state directory %s is inside the manifest directory %s; choose another with --state-dir", d.root, dir)
	}
	return nil
}

// resolve resolves symlinks in the longest prefix of path that exists.
func resolve(path string) string {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		return real
	}
	up := filepath.Dir(path)
	if up == path {
		return path
	}
	return filepath.Join(resolve(up), filepath.Base(path))
}

// private reports whether path is a directory that the current user owns and no one else can write to.
func private(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir() && owned(info) && info.Mode().Perm()&0o022 == 0
}

// shortPrefix is the name prefix of temporary socket directories, used when the state directory's path
// is too long.
const shortPrefix = "aether-run-"

// prepareSocketDir prepares an empty socket directory, removing stale sockets. It reuses an existing directory,
// because creating one fails on a full disk.
func (d Dir) prepareSocketDir() (clean func(), err error) {
	if target, err := os.Readlink(d.run()); err == nil && isTempSocketDir(target) {
		_ = os.RemoveAll(target)
	}
	if info, err := os.Lstat(d.run()); err != nil || !info.IsDir() || !private(d.run()) {
		if err := os.RemoveAll(d.run()); err != nil {
			return nil, fmt.Errorf("prepare socket directory: %w", err)
		}
	}
	if len(d.ControllerSocket()) <= maxSocketPath {
		return func() { _ = ensureEmpty(d.run()) }, ensureEmpty(d.run())
	}
	if err := os.RemoveAll(d.run()); err != nil {
		return nil, fmt.Errorf("prepare socket directory: %w", err)
	}
	base := os.TempDir()
	if len(filepath.Join(base, shortPrefix+"4294967295", filepath.Base(d.ControllerSocket()))) > maxSocketPath {
		base = "/tmp"
	}
	short, err := os.MkdirTemp(base, shortPrefix)
	if err != nil {
		return nil, fmt.Errorf("create socket directory: %w", err)
	}
	return func() { _ = os.RemoveAll(short); _ = os.Remove(d.run()) }, os.Symlink(short, d.run())
}

// ensureEmpty creates dir, or removes its contents if it exists.
func ensureEmpty(dir string) error {
	err := os.Mkdir(dir, 0o700)
	if err == nil || !errors.Is(err, os.ErrExist) {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

// isTempSocketDir reports whether a symlink target is a temporary directory from prepareSocketDir. Any other
// target must not be deleted.
func isTempSocketDir(target string) bool {
	info, err := os.Lstat(target)
	return err == nil && info.IsDir() && strings.HasPrefix(filepath.Base(target), shortPrefix) && private(target)
}
