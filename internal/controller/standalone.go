package controller

import (
	"context"
	"fmt"
	"time"

	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/controller/provision/filestore"
	"aether.io/aether/internal/controller/quarantine/store"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/identity/attest"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/statedir"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/file"
)

// stateCheckInterval is how often the controller checks whether the state directory was replaced.
const stateCheckInterval = time.Second

// setupStandalone creates the platform that reads manifests from a directory and stores everything
// else in a state directory.
func (c *controller) setupStandalone() error {
	cfg := c.cfg.Standalone
	state, err := statedir.Of(cfg.StateDir)
	if err != nil {
		return err
	}
	linter := problem.NewLinter(problem.LinterConfig{
		Analysis: analyze.Config{ControllerName: controllerName, ReleaseNamespace: c.cfg.ReleaseNamespace, Standalone: true},
		Journal:  c.journal, Log: c.cfg.Log,
	})
	files, err := file.NewDirectory(file.DirectoryConfig{
		Dir: cfg.Directory, StateDir: state.Root(), Log: c.cfg.Log, Foreign: linter.SetForeign,
		Progress: func(done, total int) {
			c.journal.Add(time.Now(), journal.Progress, fmt.Sprintf("read %d of %d files", done, total), nil)
		},
	})
	if err != nil {
		return err
	}
	report := func(err error) { c.problems.SetPersistence(state.Served(), err) }
	parameters, err := filestore.New(filestore.Config{Path: state.Served(), OnFault: report})
	if err != nil {
		return err
	}
	statuses := status.NewFiles(state.Status())
	c.platform = platform{
		watch: func(ctx context.Context, apply batchFunc) error {
			report(parameters.Restore())
			return files.Run(ctx, func(ctx context.Context, b source.Batch) error {
				linter.Observe(b.Changes)
				b.Changes = parameters.Prepend(b.Changes)
				return apply(ctx, b)
			})
		},
		quarantine:      store.File{Path: state.Quarantine()},
		provisioner:     parameters,
		statusSink:      statuses,
		sweepStatuses:   statuses.KeepOnly,
		linter:          linter,
		caLocation:      state.CA(),
		caRepair:        ca.FileStore{Dir: state.CA()}.Repair(state.PIDFile("controller")),
		caStore:         ca.FileStore{Dir: state.CA()},
		caUpdater:       ca.FileStore{Dir: state.CA()},
		caRecords:       ca.RecordFile{Path: state.CARotation()},
		caPublisher:     ca.BundleFile{Path: state.TrustBundle()},
		attester:        attest.NewTokenFile(state.Tokens()),
		listenBootstrap: listenInherited(cfg.BootstrapFD, "bootstrap"),
		listenStream:    listenInherited(cfg.StreamFD, "stream"),
	}
	c.platform.add("state directory", func(ctx context.Context) error {
		return c.watchStateDir(ctx, state, func() {
			files.Rewrite()
			parameters.Rewrite()
			c.statuses.Rewrite()
		})
	})
	c.platform.add("Gateway parameter store", parameters.Run)
	c.platform.add("linter", linter.Run)
	c.platform.add("admin API", func(ctx context.Context) error {
		return inspect.Serve(ctx, c.cfg.Log, state.ControllerSocket(), c.adminHandler())
	})
	return nil
}

// watchStateDir calls rewrite whenever the state directory has been recreated, until ctx is done.
func (c *controller) watchStateDir(ctx context.Context, state statedir.Dir, rewrite func()) error {
	last, err := state.ID()
	if err != nil {
		c.cfg.Log.Warn("cannot identify the state directory", logkey.Error, err)
	}
	for {
		if err := run.Sleep(ctx, stateCheckInterval); err != nil {
			return err
		}
		if current, err := state.ID(); err == nil && !current.Same(last) {
			last = current
			c.cfg.Log.Warn("the state directory was recreated; rewriting its contents")
			rewrite()
		}
	}
}
