package install

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/containernetworking/cni/pkg/utils"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/logkey"
)

const (
	// dropInFile is in a directory that is named after the network. libcni 1.3 appends it to the network's
	// list, so it outlasts a rewrite of that list. See ADR 0048.
	dropInFile = "aether.conf"
	// reloadFile exists from before a change of a drop-in file until the runtime has been notified.
	reloadFile = ".aether-reload"
)

// durability orders file systems by how likely their files survive a reboot.
type durability int

const (
	inMemory durability = iota
	overlay             // its upper layer may be in memory
	onDisk
)

// syncDropIn keeps a drop-in file for the list's network and for no other. A failure is only logged,
// because the entry in the list does not depend on it.
func (i *Installer) syncDropIn(path string, list conflist) {
	network, err := dropInNetwork(path, list)
	if err == nil {
		err = i.writeDropIn(network)
	}
	if err != nil {
		network = ""
	}
	if err = errors.Join(err, removeDropIns(i.c.ConfDir, network)); i.dropInError.Changed(err) && err != nil {
		i.c.Log.Warn("cannot use a CNI drop-in file; pods can start outside the mesh after the primary CNI rewrites its configuration",
			logkey.File, path, logkey.Error, err)
	}
}

// dropInNetwork returns the name of the list's network, or the reason why it cannot have a drop-in file.
func dropInNetwork(path string, list conflist) (string, error) {
	var header struct {
		Name                   string
		LoadOnlyInlinedPlugins json.RawMessage // a boolean or a string
	}
	switch err := json.Unmarshal(list.text, &header); {
	case err != nil:
		return "", err
	case !isList(path) || strings.HasSuffix(path, convertedSuffix):
		return "", errors.New("the primary CNI writes a single-plugin file, for which runtimes load no drop-in files")
	case strings.EqualFold(strings.Trim(string(header.LoadOnlyInlinedPlugins), `"`), "true"):
		return "", errors.New("the network sets loadOnlyInlinedPlugins")
	case utils.ValidateNetworkName(header.Name) != nil || hasConfigExtension(header.Name):
		return "", fmt.Errorf("the network name %q is not usable as a directory name", header.Name)
	}
	return header.Name, nil
}

// writeDropIn writes the file only if its binary will last as long. Without the binary no pod could start.
func (i *Installer) writeDropIn(network string) error {
	bin, binErr := i.durabilityOf(i.c.BinDir)
	conf, confErr := i.durabilityOf(i.c.ConfDir)
	if err := errors.Join(binErr, confErr); err != nil {
		return err
	}
	if bin < conf {
		return fmt.Errorf("a reboot may clear %s and keep %s", i.c.BinDir, i.c.ConfDir)
	}
	if err := i.copyBinary(cni.DropInType); err != nil {
		return err
	}
	entry := i.c.Entry
	entry.Type = cni.DropInType
	want, err := json.Marshal(entry)
	if err != nil {
		return err
	}
	path := filepath.Join(i.c.ConfDir, network, dropInFile)
	if have, err := read(path); err != nil || bytes.Equal(have, want) {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := requestReload(i.c.ConfDir); err != nil {
		return err
	}
	if err := atomicfile.Write(path, want, 0o644); err != nil {
		return err
	}
	i.c.Log.Info("wrote the CNI drop-in file", logkey.File, path)
	return nil
}

// removeDropIns removes the drop-in files of all networks except keep, which may be empty. It then makes the
// runtime load all changes to drop-in files.
func removeDropIns(confDir, keep string) error {
	entries, err := os.ReadDir(confDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var errs []error
	for _, entry := range entries {
		if entry.Name() == keep {
			continue
		}
		path := filepath.Join(confDir, entry.Name(), dropInFile)
		if text, _ := os.ReadFile(path); bytes.Contains(text, []byte(cni.DropInType)) { // most entries are not directories
			errs = append(errs, requestReload(confDir), os.Remove(path))
			_ = syscall.Rmdir(filepath.Dir(path)) // fails if other plugins have files there
		}
	}
	return errors.Join(append(errs, reloadIfRequested(confDir))...)
}

func requestReload(confDir string) error {
	return os.WriteFile(filepath.Join(confDir, reloadFile), nil, 0o600)
}

// reloadIfRequested causes a write event in confDir. Runtimes do not watch its subdirectories. containerd
// ignores the creation of a file, and CRI-O ignores its removal.
func reloadIfRequested(confDir string) error {
	path := filepath.Join(confDir, reloadFile)
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := os.WriteFile(path, []byte("\n"), 0o600); err != nil {
		return err
	}
	return os.Remove(path)
}
