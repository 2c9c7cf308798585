package install

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"aether.io/aether/internal/model/mesh"
)

// isMultus reports whether a file configures Multus as its first plugin.
func isMultus(path string) bool {
	_, list, err := load(path)
	return err == nil && (list.plugins[0].entry.Type == "multus" || list.plugins[0].entry.Type == "multus-shim")
}

// rejectMultus returns the reason why the plugin is not installed on a node whose first file is Multus's.
// It undoes earlier changes to Multus's files, because Multus cannot delete a renamed file or a copy when it stops.
func rejectMultus(first string) error {
	dir := filepath.Dir(first)
	paths, err := configFiles(dir)
	errs := []error{fmt.Errorf("%s configures Multus, which the mesh does not support; remove Multus from the node, or move its managed pods and label the node %s=%s",
		strings.TrimSuffix(first, convertedSuffix), mesh.AgentLabel, mesh.AgentDisabled), err}
	for _, path := range paths {
		if filepath.Base(path) == ownFile || isMultus(path) {
			errs = append(errs, removeEntry(path))
		}
	}
	return errors.Join(errs...)
}
