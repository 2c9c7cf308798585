// Package load reads the objects that aetherctl analyzes, traces and migrates, from files or from a running Aether. It
// does the I/O for the pure packages under internal/diagnose.
package load

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"aether.io/aether/internal/cli/cause"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/object"
)

// controllerName is the spec.controllerName of the GatewayClasses that Aether manages.
const controllerName = "config.aether.io/gateway-controller"

// Options configures the loading and the analysis.
type Options struct {
	// Config holds the settings that the caller knows. Loading sets ControllerName and Now, and adds the settings of an
	// instance. With SystemKnown, no controller is contacted.
	analyze.Config
	// WithoutPods skips the lists of a cluster's pods and their callers, which only some findings need.
	WithoutPods bool
	// WithIngressNginx also reads the controllers of ingress-nginx from a cluster, which lists all its workloads.
	WithIngressNginx bool
}

// Input holds the arguments of [analyze.Translate].
type Input struct {
	Config    analyze.Config
	Documents []analyze.Document
	Source    Source
	Warnings  []string // the settings that could not be read, and the values that are assumed for them

	backends      *cause.Reader
	cluster       *remote.Installation // nil for files
	settings      remote.Settings      // the cluster's settings; zero if unknown
	withoutAether bool                 // the cluster has Ingresses or another product, but lacks Aether's CRDs
	notInstalled  []object.Kind
}

func newInput(o Options) *Input {
	o.ControllerName, o.Now = controllerName, time.Now()
	return &Input{Config: o.Config}
}

// Files reads files and directories, and stdin for the name "-". It fails if they are all empty.
func Files(ctx context.Context, names []string, stdin io.Reader, o Options) (*Input, error) {
	reader, err := loader.New(stdin)
	if err != nil {
		return nil, err
	}
	reader.Standalone = o.Standalone
	if !o.Standalone {
		reader.Namespace = o.Namespace
	}
	in := newInput(o)
	in.Source = Source{Kind: FromFiles, Paths: names}
	in.Documents, err = reader.Read(ctx, names)
	if err != nil {
		return nil, err
	}
	if len(in.Documents) == 0 {
		return nil, fmt.Errorf("no manifests found in %s", strings.Join(names, ", "))
	}
	return in, nil
}

// Instance reads the objects of a cluster, or the manifest directory of a standalone instance, together with the
// settings of that Aether. A kind that the user may not list is not an error: it appears in Config.Unlisted.
// Such a kind is then listed in o.Namespace, if that is set.
func Instance(ctx context.Context, i *instance.Instance, o Options) (*Input, error) {
	if i.Cluster != nil {
		return readCluster(ctx, i, o)
	}
	o.Standalone, o.Complete, o.Assumed.Disabled = true, true, true
	o.PortOffset, o.ReleaseNamespace = uint32(i.Settings.PortOffset), standalone.ReleaseNamespace
	in, err := Files(ctx, []string{cmp.Or(i.Settings.Dir, i.Manifests)}, strings.NewReader(""), o)
	if err != nil {
		return nil, err
	}
	in.Source.Kind = FromStandalone
	return in, nil
}
