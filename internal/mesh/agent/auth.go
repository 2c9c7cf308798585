package agent

import (
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/proxy/authservice"
	"aether.io/aether/internal/proxy/authservice/provider"
)

func (a *agent) setupAuth() (err error) {
	a.auth, err = authservice.NewMesh(authservice.MeshConfig{
		Socket: bootstrap.AuthSocket(a.c.XDSSocket), Secret: a.XDS.Secret, Log: a.c.Log, Registerer: a.c.Metrics,
		Network: func(path string) (provider.Network, error) { return netns.At(path) },
	})
	return err
}
