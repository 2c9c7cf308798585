// Package meshfile reads the MeshConfigs that the controller projects into the agent's pod: the release
// namespace's file, and the files ns.<namespace>.yaml next to it. A missing file means inherit. An
// invalid file keeps its last valid content, and is reported by Err.
package meshfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// interval is the time between reads. The kubelet takes far longer to update a mounted ConfigMap.
	interval = 5 * time.Second
	release  = "" // key of the release namespace's file
)

// Config configures a Source. All fields are required.
type Config struct {
	Path   string // the release namespace's file
	System meshconfig.System
	Wake   func() // called after a change; must not block
	Log    *slog.Logger
}

// Source watches the files. It is safe for concurrent use.
type Source struct {
	c       Config
	current atomic.Pointer[Values]
}

// Values is the immutable content of the files at one time.
type Values struct {
	system meshconfig.System
	files  map[string]file // by namespace
}

type file struct {
	text []byte
	good *configv1.MeshConfig // last valid content; nil if there was none
	err  error                // why text is not in use
}

// Open reads the files. Call Run to follow changes.
func Open(c Config) *Source {
	s := &Source{c: c}
	s.current.Store(&Values{system: c.System})
	s.reload()
	return s
}

// Run rereads the files until ctx is done.
func (s *Source) Run(ctx context.Context) error {
	return run.Loop(ctx, nil, func(context.Context) time.Time {
		s.reload()
		return run.NextTick(interval)
	})
}

// Values returns the current values. The pointer changes only when a file does.
func (s *Source) Values() *Values { return s.current.Load() }

func (s *Source) reload() {
	old := s.Values().files
	next, changed := map[string]file{}, false
	for namespace, path := range s.paths() {
		text, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		f, known := old[namespace]
		if !known || !bytes.Equal(f.text, text) || err != nil && f.err == nil {
			f, changed = s.parse(path, file{text: text, good: f.good, err: err}), true
		}
		next[namespace] = f
	}
	if changed || len(next) != len(old) {
		s.current.Store(&Values{system: s.c.System, files: next})
		s.c.Wake()
	}
}

// paths returns the files to read, by namespace.
func (s *Source) paths() map[string]string {
	dir := filepath.Dir(s.c.Path)
	out := map[string]string{release: s.c.Path}
	entries, _ := os.ReadDir(dir) // reading the release's file reports an unreadable directory
	for _, e := range entries {
		rest, prefixed := strings.CutPrefix(e.Name(), "ns.")
		if namespace, suffixed := strings.CutSuffix(rest, ".yaml"); prefixed && suffixed && namespace != release {
			out[namespace] = filepath.Join(dir, e.Name())
		}
	}
	return out
}

func (s *Source) parse(path string, f file) file {
	var spec *configv1.MeshConfigSpec
	var unknown []string
	if f.err == nil {
		spec, unknown, f.err = meshconfig.Parse(f.text)
	}
	if f.err != nil {
		s.c.Log.Error("MeshConfig file is invalid; keeping the last known good values", logkey.File, path, logkey.Error, f.err)
		f.err = fmt.Errorf("%s: %w", path, f.err)
		return f
	}
	if len(unknown) > 0 {
		s.c.Log.Warn("MeshConfig file has unknown fields", logkey.File, path, logkey.Path, unknown)
	}
	f.good = &configv1.MeshConfig{Spec: spec}
	return f
}

// Telemetry returns the settings of a namespace. complete is false if a file that they depend on has
// never been valid, and was treated as missing.
func (v *Values) Telemetry(namespace string) (t *meshv1.Telemetry, complete bool) {
	inherited, own := v.files[release], v.files[namespace]
	e := meshconfig.Resolve(v.system, inherited.good, own.good)
	return &meshv1.Telemetry{
		Namespace: namespace, AccessLogsEnabled: e.AccessLogs.Value, AccessLogSuccessSampleRate: e.AccessLogSuccessSampleRate.Value,
		TracingEnabled: e.Tracing.Value, TraceSampleRate: e.TraceSampleRate.Value, EmitStatsPod: e.EmitStatsPod.Value,
	}, inherited.known() && own.known()
}

func (f file) known() bool { return f.err == nil || f.good != nil }

// Err describes the first invalid file, or returns nil.
func (v *Values) Err() error {
	for _, namespace := range slices.Sorted(maps.Keys(v.files)) {
		if err := v.files[namespace].err; err != nil {
			return err
		}
	}
	return nil
}
