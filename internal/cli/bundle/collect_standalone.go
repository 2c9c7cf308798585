package bundle

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/source/file/watch"
	"aether.io/aether/internal/source/manifest"
)

// startStandalone collects the parts of a standalone instance. It reads only the settings, the PIDs, the statuses
// and three logs from the state directory.
func (c *collector) startStandalone(ctx context.Context) error {
	i := c.instance
	dir := cmp.Or(i.Settings.Dir, i.Manifests)
	if _, err := os.Stat(dir); err != nil && i.Settings.Dir == "" {
		if _, err := os.Stat(i.State.Log("controller")); err != nil {
			return fmt.Errorf("no instance has run with state directory %s: check --dir or --state-dir", i.State.Root())
		}
	}
	c.report(ctx, "versions.json", func() (any, []string, error) {
		return versions{Aetherctl: version.Get(), Mode: "standalone"}, nil, nil
	})
	c.start(ctx, "settings.json", func(name string) error {
		settings, err := standalone.ReadSettings(i.State)
		if err != nil {
			return err
		}
		return c.archive.AddObjects(name, settings)
	})
	c.report(ctx, "processes.json", func() (any, []string, error) {
		list, err := i.Processes(ctx)
		return list, nil, c.explain(err)
	})
	c.start(ctx, "last-statuses.json", func(name string) error { return c.lastStatuses(ctx, name) })
	c.tasks.Go(func() { c.process(ctx, "processes/controller", i.Controller, false) })
	c.tasks.Go(func() {
		proxy := inspect.NewClient(i.State.ProxySocket())
		defer proxy.Close()
		c.process(ctx, "processes/proxy", proxy, true)
	})
	for process, program := range map[string]Program{"controller": Aether, "proxy": Aether, "envoy": Envoy} {
		c.start(ctx, Name("processes", process, process+".log"), func(name string) error { return c.logFile(name, i.State.Log(process), program) })
	}
	if dir == "" {
		c.archive.Omit("objects", "the manifest directory is unknown; pass --dir")
		return nil
	}
	c.start(ctx, "objects", func(string) error { return c.manifests(ctx, dir) })
	c.analyze(ctx)
	return nil
}

// bytesPerLogLine converts --log-lines into the number of bytes to read from the end of a log.
const bytesPerLogLine = 4 << 10

func (c *collector) logFile(name, path string, p Program) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	start := max(0, info.Size()-int64(c.limits.LogLines)*bytesPerLogLine)
	in := bufio.NewReader(io.NewSectionReader(f, start, info.Size()-start))
	if start > 0 {
		_, _ = in.ReadString('\n') // the first line is incomplete; an error recurs below
	}
	return c.log(name, in, p)
}

// lastStatuses collects the status files, if the controller does not answer.
func (c *collector) lastStatuses(ctx context.Context, name string) error {
	if _, err := c.page(ctx, c.instance.Controller, inspect.BriefStatusPath); err == nil {
		return nil
	}
	paths, err := loader.Files(c.instance.State.Status())
	if err != nil {
		return err
	}
	statuses := []json.RawMessage{}
	for _, path := range paths {
		text, err := readManifest(path)
		if err == nil {
			text, err = yaml.YAMLToJSON(text)
		}
		if c.note(ctx, name, err); err == nil {
			statuses = append(statuses, text)
		}
	}
	return c.archive.AddReport(name, statuses)
}

// manifests collects the objects in a directory, including invalid ones. The values of Secrets, of other
// objects that stay out, and of files that do not parse are used only to mask their repetitions.
func (c *collector) manifests(ctx context.Context, dir string) error {
	paths, err := loader.Files(dir)
	if err != nil {
		return err
	}
	byKind := map[object.Kind][]json.RawMessage{}
	for _, path := range paths {
		text, err := readManifest(path)
		if err != nil {
			c.note(ctx, "objects", err)
			continue
		}
		parsed := manifest.ParseFile(filepath.ToSlash(path), text)
		if _, malformed := errors.AsType[*manifest.SyntaxError](parsed.Err); malformed && parsed.Skip == "" {
			c.archive.Hide(string(text))
			c.archive.Omit("objects", path+" has a syntax error; see analysis.json")
		}
		for _, d := range parsed.Documents {
			var fields map[string]json.RawMessage
			if json.Unmarshal(d.Raw, &fields) != nil {
				continue // the analysis reports a document that is not an object
			}
			delete(fields, "status") // the allowlist trusts a status, but a file's status is not Aether's
			item, err := json.Marshal(fields)
			if err != nil {
				return err
			}
			c.note(ctx, "objects", c.archive.HideObject(item))
			if d.Key.Kind != "" && !d.Key.Kind.IsCredential() {
				byKind[d.Key.Kind] = append(byKind[d.Key.Kind], item)
			}
		}
	}
	return c.objects(byKind)
}

func readManifest(path string) ([]byte, error) {
	switch info, err := os.Stat(path); {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", path)
	case info.Size() > watch.MaxFile:
		return nil, fmt.Errorf("%s exceeds the limit of %d bytes", path, watch.MaxFile)
	}
	return os.ReadFile(path)
}
