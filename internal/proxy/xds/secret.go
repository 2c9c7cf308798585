package xds

import (
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
)

// Secret returns a secret that Envoy's routes may name, or nil. Envoy's workers change to new routes shortly
// before or after a commit. The secret may therefore be uncommitted, or removed by the last commit. Secret blocks
// until Run has restored the persisted state.
func (s *Server) Secret(name string) *resource.Resource {
	<-s.restored
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.passing[name]; r != nil {
		return r
	}
	return s.image.Resources[resource.Name{TypeURL: envoy.SecretType, Name: name}]
}

// offerSecrets makes the secrets of an update available before Envoy receives it.
func (s *Server) offerSecrets(u resource.Update) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range u.Changed {
		s.keepSecret(r)
	}
}

// retireSecrets keeps the secrets that a commit is about to remove until the next commit. The caller holds mu.
func (s *Server) retireSecrets(removed []resource.Name) {
	s.passing = nil
	for _, name := range removed {
		s.keepSecret(s.image.Resources[name])
	}
}

func (s *Server) keepSecret(r *resource.Resource) {
	if r == nil || r.TypeURL != envoy.SecretType {
		return
	}
	if s.passing == nil {
		s.passing = map[string]*resource.Resource{}
	}
	s.passing[r.Name.Name] = r
}
