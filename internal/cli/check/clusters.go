package check

import (
	"context"
	"slices"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// etcdRegistrars returns the registrar pods that use the registry backend etcd.
func (f *facts) etcdRegistrars() []*pod {
	return slice.Filter(f.clientsOf(registrarRole), func(p *pod) bool {
		return len(p.Spec.Containers) > 0 && remote.FlagValue(&p.Spec.Containers[0], "--registry-backend") == "etcd"
	})
}

// queryRegistrars asks each replica, because each has its own connection to etcd.
func (g *gatherer) queryRegistrars(ctx context.Context) {
	g.registries = each(slice.Filter(g.etcdRegistrars(), func(p *pod) bool { return p.running }), func(p *pod) (out fact[registry]) {
		c := g.connect(remote.SummarizePod(&p.Pod), remote.InspectPort)
		defer c.Close()
		limited, cancel := context.WithTimeout(ctx, queryTimeout)
		defer cancel()
		out.value.pod = p
		if err := c.Get(limited, inspect.ClustersPath, &out.value.Registry); err != nil {
			out.err = queryError(ctx, p, err)
		}
		return out
	})
}

// registry is the answer of one registrar.
type registry struct {
	fleet.Registry
	pod *pod
}

func checkClusters(f *facts, v *verdict) {
	if v.known(f.clients.err) && len(f.etcdRegistrars()) == 0 {
		v.notApplicable("no registrar uses the backend etcd")
		return
	}
	if f.clients.err == nil && len(f.registries) == 0 {
		v.fail("no registrar is running").causedBy(registrar)
	}
	clusters := 0
	for _, r := range f.registries {
		if !v.known(r.err) {
			continue
		}
		clusters = max(clusters, len(r.value.Clusters))
		for _, p := range r.value.Problems() {
			result := Warning
			if p.Severe {
				result = Failed
			}
			v.add(result, "%s", p.Message).about(r.value.pod.String()).fix("%s", p.Fix).causedBy(registrar)
		}
	}
	published := slices.ContainsFunc(f.registries, func(r fact[registry]) bool { return r.err != nil || r.value.Publisher })
	if f.clients.err == nil && !published && len(v.findings) == 0 {
		v.warn("no registrar publishes the exported Services").fix("check again in 20 s, when the lease of a stopped replica has expired")
	}
	v.ok("%s in etcd", plural.Count(clusters, "cluster"))
}
