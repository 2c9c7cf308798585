package envoygateway

import (
	"fmt"
	"path"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
)

// moduleEntry is a dynamic module that an EnvoyProxy lets policies load.
type moduleEntry struct {
	Source struct {
		Local struct {
			Path string `json:"path"`
		} `json:"local"`
	} `json:"source"`
}

type volume struct {
	Name  string `json:"name"`
	Image raw    `json:"image"`
}

type volumeMount struct {
	Name      string `json:"name"`
	MountPath string `json:"mountPath"`
	ReadOnly  bool   `json:"readOnly"`
}

// dropVolumes reports the volumes of a workload. An image that supplies a dynamic module is not needed, because each
// policy that loads the module is converted or denies requests. Any other volume may hold CA certificates or rules.
func (s *source) dropVolumes(field string, w workload, modules []moduleEntry) {
	for i, mount := range w.Container.Mounts {
		at := fmt.Sprintf("%s.container.volumeMounts[%d]", field, i)
		isImage := slices.ContainsFunc(w.Pod.Volumes, func(v volume) bool { return v.Name == mount.Name && v.Image != nil })
		if isImage && slices.ContainsFunc(modules, mount.holds) {
			s.Differs(at, "is dropped with its volume, because Aether loads no modules; see the findings of the policies that use them")
		} else {
			s.Unsupported(at, "a proxy's pod cannot have the volume %s", mount.Name)
		}
	}
	for i, v := range w.Pod.Volumes {
		isMounted := slices.ContainsFunc(w.Container.Mounts, func(mount volumeMount) bool { return mount.Name == v.Name })
		if !isMounted {
			s.Unsupported(fmt.Sprintf("%s.pod.volumes[%d]", field, i), "a proxy's pod cannot have the volume %s", v.Name)
		}
	}
}

// dropModuleEnv returns the variables without GODEBUG, which Aether reserves. Envoy itself does not read it.
func (s *source) dropModuleEnv(field string, env []configv1.EnvVar) (kept []configv1.EnvVar) {
	for i, v := range env {
		if v.Name == "GODEBUG" {
			s.Info(fmt.Sprintf("%s.container.env[%d]", field, i), "GODEBUG is dropped; it configures modules that are written in Go, and Aether loads none")
			continue
		}
		kept = append(kept, v)
	}
	return kept
}

// holds reports whether the mount is the directory of a module.
func (m volumeMount) holds(module moduleEntry) bool {
	file := module.Source.Local.Path
	return path.IsAbs(file) && path.Dir(file) == path.Clean(m.MountPath)
}
