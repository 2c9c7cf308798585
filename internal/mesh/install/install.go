// Package install puts the CNI plugin on a node and removes it again: the binary in the runtime's
// plugin directory, an entry in the network configuration that the primary CNI owns, and a drop-in file.
package install

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// pollInterval is the time between checks after a write or a failure, and on a node without a free inotify
	// instance. It limits the write rate if the primary CNI reverts each edit.
	pollInterval = 200 * time.Millisecond
	// settleTime lets another program finish its change before the files are checked.
	settleTime = 100 * time.Millisecond
	// resyncInterval bounds the delay for a change that inotify does not report, such as a mount.
	resyncInterval = 10 * time.Second
)

// Config configures an Installer.
type Config struct {
	// Source is the plugin binary to install. It defaults to aether-cni next to this program.
	Source string
	// BinDir and ConfDir are where this process sees the runtime's CNI directories. Both are required.
	BinDir, ConfDir string
	// Entry is the plugin's configuration. Its Type defaults to cni.Type.
	Entry cni.Entry
	// OwnConfig puts the entry in a copy of the primary CNI's configuration, which the runtime uses instead.
	// The copy keeps the entry while the primary CNI rewrites its file and the agent is not running.
	OwnConfig bool
	Log       *slog.Logger
}

// Installer keeps the plugin installed.
type Installer struct {
	c Config

	// Only Run uses these fields.
	installed    map[string]fs.FileInfo // each binary when it last matched Source, by name
	conflict     conflictDetector
	dropInError  run.LastError
	durabilityOf func(dir string) (durability, error)
	newWatcher   func() (*watcher, error)
	resync       time.Duration
	failure      run.LastError

	mu    sync.Mutex
	state error // guarded by mu
}

// New returns an Installer. It does no I/O.
func New(c Config) (*Installer, error) {
	c.Entry.Type = cmp.Or(c.Entry.Type, cni.Type)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	if err := c.Entry.Validate(); err != nil {
		return nil, fmt.Errorf("CNI plugin entry: %w", err)
	}
	if c.BinDir == "" || c.ConfDir == "" {
		return nil, errors.New("the CNI binary and configuration directories are required")
	}
	return &Installer{
		c: c, installed: map[string]fs.FileInfo{}, durabilityOf: durabilityOf, newWatcher: newWatcher, resync: resyncInterval,
		state: errors.New("the CNI plugin is not installed yet"),
	}, nil
}

// Ready returns nil if the latest check found the plugin installed, or else the reason why it is not.
func (i *Installer) Ready() error {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.state
}

// Run installs the plugin and restores it after any change, until ctx is done. It retries all failures,
// which Ready reports. The plugin stays installed when Run returns.
func (i *Installer) Run(ctx context.Context) error {
	w, err := i.newWatcher()
	if err != nil {
		i.c.Log.Info("cannot watch the CNI directories, so they are polled; see fs.inotify.max_user_instances", logkey.Error, err)
	}
	defer w.close()
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		watched := w.cover(i.c.BinDir, i.c.ConfDir) // first, so that no change after the check is missed
		i.check()
		if !watched || i.Ready() != nil || i.conflict.writes > 0 {
			return time.Now().Add(pollInterval)
		}
		changed := w.wait(ctx, run.NextTick(i.resync))
		if changed {
			return time.Now().Add(settleTime)
		}
		return time.Now()
	})
}

// check restores the files, and sets the result of Ready.
func (i *Installer) check() {
	err := i.sync()
	if err == nil || errors.Is(err, errConflict) {
		err = i.conflict.err()
	}
	if i.failure.Changed(err) && err != nil && !errors.Is(err, errUnconfirmed) {
		i.c.Log.Warn("cannot install the CNI plugin; new pods can start outside the mesh", logkey.Error, err)
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	i.state = err
}

func (i *Installer) sync() error {
	if err := CheckOwner(i.c.ConfDir, i.c.Entry.Release); err != nil {
		return err
	}
	path, err := primaryFile(i.c.ConfDir)
	if err != nil {
		return err
	}
	if isMultus(path) {
		return rejectMultus(path)
	}
	if err := i.addEntry(path); err != nil {
		return fmt.Errorf("add the CNI plugin to %s: %w", path, err)
	}
	if i.c.OwnConfig {
		return nil
	}
	return os.RemoveAll(filepath.Join(i.c.ConfDir, ownFile)) // the option was turned off
}

// addEntry installs the binary first, because an entry without it stops all pods from starting.
func (i *Installer) addEntry(path string) error {
	before, list, err := load(path)
	if err != nil {
		return err
	}
	if err := list.checkVersions(); err != nil {
		return errors.Join(err, removeDropIns(i.c.ConfDir, ""))
	}
	after, err := list.with(i.c.Entry)
	if err != nil {
		return err
	}
	if err := i.checkBinDir(list); err != nil {
		return err
	}
	if err := i.copyBinary(cni.Type); err != nil {
		return err
	}
	i.syncDropIn(path, list)
	return i.writeList(path, before, after)
}

// writeList makes after the active configuration. before is the content of the primary CNI's file at path.
func (i *Installer) writeList(path string, before, after []byte) (err error) {
	active, own := before, filepath.Join(i.c.ConfDir, ownFile)
	if i.c.OwnConfig {
		if filepath.Base(path) < ownFile {
			return fmt.Errorf("the file sorts before %s, so the runtime would ignore the copy; set mesh.cni.ownConfig=false", ownFile)
		}
		if active, err = read(own); err != nil {
			return err
		}
	}
	switch now := time.Now(); {
	case bytes.Equal(active, after):
		i.conflict.found(now)
		return nil
	case !i.conflict.mayWrite(now):
		return errConflict
	case i.c.OwnConfig:
		err = writeLike(path, own, after)
	case isList(path):
		err = replace(path, before, after)
	default:
		err = replaceWithList(path, before, after)
	}
	if err != nil {
		return err
	}
	if i.conflict.wrote(time.Now()); i.conflict.writes <= conflictWrites {
		i.c.Log.Info("added the CNI plugin to the network configuration", logkey.File, path)
	}
	return nil
}

// checkBinDir returns an error unless BinDir has one of the list's other plugins. Otherwise it is
// probably not the directory that the runtime searches.
func (i *Installer) checkBinDir(list conflist) error {
	var others []string
	for _, p := range list.plugins {
		if p.isAether() {
			continue
		}
		// The target of a symbolic link may be outside this process's mounts.
		if _, err := os.Lstat(filepath.Join(i.c.BinDir, p.entry.Type)); err == nil {
			return nil
		}
		others = append(others, p.entry.Type)
	}
	return fmt.Errorf("%s has none of the network's plugins %v; set the CNI binary directory to the one that the container runtime uses", i.c.BinDir, others)
}

// copyBinary replaces the binary by rename, so that the runtime never runs a partial file.
func (i *Installer) copyBinary(name string) error {
	target := filepath.Join(i.c.BinDir, name)
	info, err := os.Stat(target)
	if was := i.installed[name]; err == nil && was != nil && os.SameFile(was, info) && was.ModTime().Equal(info.ModTime()) && was.Mode() == info.Mode() {
		return nil
	}
	want, err := i.readSource()
	if err != nil {
		return fmt.Errorf("read the plugin binary: %w", err)
	}
	const mode = 0o755
	if have, err := os.ReadFile(target); err != nil || info == nil || info.Mode().Perm() != mode || !bytes.Equal(have, want) {
		if err := atomicfile.Write(target, want, mode); err != nil {
			return err
		}
		i.c.Log.Info("installed the CNI plugin binary", logkey.File, target)
	}
	i.installed[name], err = os.Stat(target)
	return err
}

func (i *Installer) readSource() ([]byte, error) {
	if i.c.Source != "" {
		return os.ReadFile(i.c.Source)
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	return os.ReadFile(filepath.Join(filepath.Dir(self), cni.Type))
}
