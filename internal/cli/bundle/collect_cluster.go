package bundle

import (
	"context"
	"encoding/json"
	"net/url"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/routing"
)

// startCluster collects the parts that come from the API server. It fails if the API server does not answer.
func (c *collector) startCluster(ctx context.Context) error {
	cluster := c.instance.Cluster
	config := c.instance.Remote
	c.archive.Hide(credentialsOf(config.Client)...)
	kubernetes, err := cluster.ServerVersion(ctx)
	if err != nil {
		return err
	}
	c.report(ctx, "versions.json", func() (any, []string, error) {
		return versions{Aetherctl: version.Get(), Mode: "cluster", Kubernetes: kubernetes}, nil, nil
	})
	c.report(ctx, "check.json", func() (any, []string, error) {
		report, err := check.Run(ctx, check.Config{Remote: config, Timeout: c.limits.Timeout})
		if !report.Complete {
			return report, []string{"some checks need Secrets, ConfigMaps or more permissions; run \"aetherctl check\" for their results"}, err
		}
		return report, nil, err
	})
	c.analyze(ctx)
	c.start(ctx, "objects", func(string) error { return c.clusterObjects(ctx) })
	c.start(ctx, "pods.json", func(name string) error { return c.pods(ctx, name) })
	c.tasks.Go(func() {
		if settings, err := cluster.Settings(ctx); err != nil || settings.MeshEnabled {
			c.report(ctx, "workloads.json", func() (any, []string, error) {
				list, warnings, err := workload.List(ctx, c.instance, "")
				if apierrors.IsForbidden(err) {
					err = &remote.PermissionError{Verb: "list", Resource: "pods"}
				}
				return slice.Filter(list, func(w workload.Pod) bool {
					return w.Reason != string(mesh.NamespaceNotManaged) && w.Reason != string(mesh.SystemNamespace)
				}), warnings, err
			})
		}
	})
	return nil
}

// credentialsOf returns the credentials in a kubeconfig, which an error could repeat.
func credentialsOf(config *rest.Config) []string {
	out := []string{config.BearerToken, config.Password}
	if host, err := url.Parse(config.Host); err == nil {
		password, _ := host.User.Password()
		out = append(out, password)
	}
	if config.ExecProvider != nil {
		for _, variable := range config.ExecProvider.Env {
			out = append(out, variable.Value)
		}
	}
	return out
}

func (c *collector) clusterObjects(ctx context.Context) error {
	listings, err := c.instance.Cluster.ListKinds(ctx)
	if err != nil {
		return err
	}
	byKind := map[object.Kind][]json.RawMessage{}
	for _, d := range routing.Kinds() {
		l := listings[d.Kind]
		byKind[d.Kind] = l.Items
		if why := l.NotListed; why != nil && !d.Kind.IsCredential() && (!why.NotInstalled || !d.Optional) {
			c.archive.Omit(objectsPart(d), why.Error())
		}
	}
	return c.objects(byKind)
}
