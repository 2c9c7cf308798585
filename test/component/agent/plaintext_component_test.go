//go:build component

package agent_test

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// isAnswered sends another request on a connection from exchange.
func isAnswered(conn net.Conn) bool {
	_ = conn.SetDeadline(time.Now().Add(timeout))
	_, writeErr := io.WriteString(conn, "HEAD / HTTP/1.1\r\nHost: web\r\n\r\n")
	_, readErr := http.ReadResponse(bufio.NewReader(conn), nil)
	return errors.Join(writeErr, readErr) == nil
}

func TestPlaintextPorts(t *testing.T) {
	r, scraper := newWatchRig(t)
	other, stream := r.newPod(), addressOf(r.web, streamPort)
	rules := &mesh.Rules{Grants: []mesh.Grant{{Principal: controlplane.Identity(namespace, "client").String()}}}
	open := func(grants ...mesh.PlaintextGrant) {
		t.Helper()
		r.cluster.schedule("web", mesh.Policies{Rules: rules, Plaintext: grants, Audit: rules, PlaintextAudit: mesh.Plaintext{{Port: appPort}}}.Encode)
		r.await(t, "the agent to apply the ports", func() error {
			received := slices.Equal(r.pods()["web"].Plaintext, grants)
			record := resource.Name{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: "web"}
			return expect(received && r.cluster.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), []resource.Name{record}, 0).IsLive(), true)
		})
	}
	open(mesh.PlaintextGrant{Port: streamPort})
	kept := exchange(t, scraper, stream, "GET", "/", "")
	revoked := exchange(t, other, stream, "GET", "/", "")
	meshed := exchange(t, r.client, stream, "GET", "/", "")

	// A port that only an audited policy lists stays closed, and the refusal is counted.
	must.NoError(t, strict(r.web))
	r.await(t, "the metric", func() error {
		page, err := get(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r.config.MetricsAddress+"/metrics")
		counted := strings.Contains(page, `aether_agent_plaintext_denied_total{destination_namespace="shop",destination_pod="web"} 1`+"\n")
		return errors.Join(err, expect(counted, true))
	})
	var traffic inspect.Traffic
	must.NoError(t, r.inspect.Get(t.Context(), inspect.TrafficPath, &traffic))
	must.NoError(t, expect(len(traffic.Denials), 1))
	must.NoError(t, expect(traffic.Denials[0].Flow, inspect.Flow{Address: netns.NodeIP().String(), Peer: "shop/web", Port: appPort, TCP: true}))

	// A narrower entry ends only the connections that it no longer allows.
	open(mesh.PlaintextGrant{Port: streamPort, Source: netip.PrefixFrom(scraper.IP, 32)})
	must.NoError(t, expect(isAnswered(revoked), false))
	must.NoError(t, expect(isAnswered(meshed), true))

	// The port stays open without the CRD, and through a restart of the agent.
	r.cluster.schedule("web", func(w *meshv1.Workload) { w.Access, w.Plaintext, w.PoliciesUnavailable = nil, nil, true })
	r.stopAgent()
	exchange(t, scraper, stream, "GET", "/", "")
	r.startAgent()
	r.awaitHealth(t, health.Ready, "")
	r.await(t, "the agent to adopt the rules", func() error { return expect(r.pods()["web"].Strict, true) })
	must.NoError(t, expect(isAnswered(kept), true))

	open()
	r.await(t, "the last connection to end", func() error { return expect(isAnswered(kept), false) })
}
