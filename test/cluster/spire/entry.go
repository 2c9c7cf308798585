package spire

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/cluster/release"
)

// Entry is a SPIRE registration entry that selects pods by namespace and ServiceAccount, or one pod by UID.
type Entry struct {
	Namespace, ServiceAccount string
	DNSNames                  []string      // added to the SVID as DNS SANs
	PodUID                    string        // if set, the only selector, as in the entries of spire-controller-manager
	Path                      string        // replaces the path of the SPIFFE ID
	TTL                       time.Duration // defaults to Config.SVIDTTL
}

// Controller returns the entry for a release's controller, which serves its webhook with the SVID.
func Controller(namespace, release string) Entry {
	return Entry{
		Namespace: namespace, ServiceAccount: "aether-controller",
		DNSNames: []string{release + "-controller-webhook." + namespace + ".svc"},
	}
}

// delegate returns the entry for the mesh's agents, which may use the admin socket.
func delegate() Entry { return Entry{Namespace: release.Namespace, ServiceAccount: svid.AgentAccount} }

// RegisterAether creates the entries for the controller, the agents and the shared proxies of the
// test cluster's release.
func (s *SPIRE) RegisterAether(ctx context.Context) error {
	return errors.Join(
		s.Register(ctx, Controller(release.Namespace, release.Name)), s.Register(ctx, delegate()),
		s.Register(ctx, Entry{Namespace: release.Namespace, ServiceAccount: svid.SharedProxyAccount}),
	)
}

// nodes is a node alias for all agents, so that one entry applies on every node.
const nodes = "spiffe://" + TrustDomain + "/nodes"

// ID is the SPIFFE ID that workloads of the entry get.
func (e Entry) ID() string {
	return "spiffe://" + TrustDomain + cmp.Or(e.Path, "/ns/"+e.Namespace+"/sa/"+e.ServiceAccount)
}

// Register creates or updates the entry. Agents receive it within about five seconds.
func (s *SPIRE) Register(ctx context.Context, e Entry) error {
	args := []string{"-parentID", nodes, "-selector", "k8s:ns:" + e.Namespace, "-selector", "k8s:sa:" + e.ServiceAccount}
	if e.PodUID != "" {
		args = []string{"-parentID", nodes, "-selector", "k8s:pod-uid:" + e.PodUID}
	}
	if e.TTL > 0 {
		args = append(args, "-x509SVIDTTL", fmt.Sprint(int(e.TTL.Seconds())))
	}
	for _, name := range e.DNSNames {
		args = append(args, "-dns", name)
	}
	return s.put(ctx, e.ID(), args...)
}

// Unregister deletes the entry, so its workloads get no more SVIDs.
func (s *SPIRE) Unregister(ctx context.Context, e Entry) error {
	ids, err := s.entries(ctx, e.ID())
	if err != nil {
		return err
	}
	for _, id := range ids {
		if _, err := s.Server(ctx, "entry", "delete", "-entryID", id); err != nil {
			return err
		}
	}
	return nil
}

func (s *SPIRE) registerNodes(ctx context.Context) error {
	return s.put(ctx, nodes, "-parentID", "spiffe://"+TrustDomain+"/spire/server", "-selector", "k8s_psat:cluster:test")
}

// put creates or updates the entry for a SPIFFE ID.
func (s *SPIRE) put(ctx context.Context, id string, args ...string) error {
	ids, err := s.entries(ctx, id)
	if err != nil {
		return err
	}
	command := []string{"entry", "create"}
	if len(ids) > 0 {
		command = []string{"entry", "update", "-entryID", ids[0]}
	}
	_, err = s.Server(ctx, append(append(command, "-spiffeID", id), args...)...)
	return err
}

// entries returns the IDs of the entries for a SPIFFE ID.
func (s *SPIRE) entries(ctx context.Context, id string) ([]string, error) {
	text, err := s.Server(ctx, "entry", "show", "-spiffeID", id, "-output", "json")
	if err != nil {
		return nil, err
	}
	var found struct {
		Entries []struct {
			ID string `json:"id"`
		} `json:"entries"`
	}
	if err := json.Unmarshal([]byte(text), &found); err != nil {
		return nil, fmt.Errorf("entries of %s: %w", id, err)
	}
	ids := make([]string, len(found.Entries))
	for i, e := range found.Entries {
		ids[i] = e.ID
	}
	return ids, nil
}

// Server runs a SPIRE server command in the server's pod and returns stdout.
func (s *SPIRE) Server(ctx context.Context, args ...string) (string, error) {
	return s.Cluster.Kubectl(ctx, "", append([]string{"--namespace=" + Namespace, "exec", "deployment/spire-server", "--", "/usr/local/bin/spire", "server"}, args...)...)
}
