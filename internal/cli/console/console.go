// Package console serves the pages of "aetherctl console". It renders HTML from the results of the packages
// that the other commands use, and changes nothing.
//
// Each result is kept in a feed that reloads it while a page needs it, so a request never waits for a slow cluster.
// The browser fetches its page again every few seconds, and patches the differences in. ADR 0083 has the reasons.
package console

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/cli/cause"
	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/failure"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// Limits on the feeds that depend on the page.
const (
	maxNamespaces = 16
	maxServices   = 16
	maxTaps       = 8
)

// Console is the web server. Its addresses are valid until Run returns.
type Console struct {
	source *source
	guard  *guard
	pages  map[string]*template.Template

	status     *feed[*statusIndex]
	components *feed[[]Component]
	checks     *feed[check.Report] // nil in standalone mode
	objects    *feed[*objectIndex]
	recovered  *feed[sets.Set[object.Key]] // nil in standalone mode
	traffic    *feed[*trafficHistory]
	workloads  feeds[string, Workloads]
	backends   feeds[key.Name, failure.Backend]
	audits     feeds[string, *auditRecord]
	taps       feeds[tap.Filter, *requestLog]

	inventory  inventoryCache
	statusHash uint64 // the hash of the last Status that was read; only the status feed uses it
}

// New returns a Console for an instance, with a new token. It reads a kind in namespace if the user may not list it in
// all namespaces.
func New(i *instance.Instance, namespace string) (*Console, error) {
	pages, err := parsePages()
	if err != nil {
		return nil, fmt.Errorf("parse the console's templates: %w", err)
	}
	s := &source{instance: i, namespace: namespace, session: top.NewSession(i)}
	return &Console{source: s, pages: pages, guard: &guard{token: rand.Text(), ticket: rand.Text()}}, nil
}

// Location names the cluster or the manifest directory that the console shows.
func (c *Console) Location() string { return c.source.location() }

// URL returns the address of the first page for a listener. It holds the token.
func (c *Console) URL(at net.Addr) string { return "http://" + at.String() + "/" + c.guard.token + "/" }

// LaunchURL returns an address that redirects to URL once. It is for a command line, which other users can read.
func (c *Console) LaunchURL(at net.Addr) string {
	return "http://" + at.String() + "/" + c.guard.ticket
}

// Run serves the console on l until ctx is done.
func (c *Console) Run(ctx context.Context, l net.Listener) error {
	ctx, stop := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	c.startFeeds(func(task func(context.Context)) { tasks.Go(func() { task(ctx) }) })
	server := &http.Server{
		Handler: c.guard.protect(c.handler()), ReadHeaderTimeout: 10 * time.Second, MaxHeaderBytes: 64 << 10,
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	tasks.Go(func() {
		<-ctx.Done()
		_ = server.Close() // Serve reports failures of the listener
	})
	err := server.Serve(l)
	stop()
	tasks.Wait()
	c.source.session.Close()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}

func (c *Console) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /assets/{name}", http.FileServerFS(files))
	mux.Handle("GET /{$}", serve(c, "overview", c.overview))
	mux.Handle("GET /routes", serve(c, "routes", c.routesView))
	mux.Handle("GET /route", serve(c, "route", c.routeView))
	mux.Handle("GET /gateways", serve(c, "gateways", c.gatewaysView))
	mux.Handle("GET /gateway", serve(c, "gateway", c.gatewayView))
	mux.Handle("GET /policies", serve(c, "policies", c.policiesView))
	mux.Handle("GET /policy", serve(c, "policy", c.policyView))
	mux.Handle("GET /audit", serve(c, "audit", c.auditView))
	mux.Handle("GET /trace", serve(c, "trace", c.traceView))
	mux.Handle("GET /mesh", serve(c, "mesh", c.meshView))
	mux.Handle("GET /requests", serve(c, "requests", c.requestsView))
	return mux
}

// startFeeds creates the feeds. None loads anything before a page reads it.
func (c *Console) startFeeds(spawn spawner) {
	s := c.source
	c.status = newFeed(spawn, schedule{what: "the controller's status", interval: 3 * time.Second}, c.loadStatus)
	c.components = newFeed(spawn, schedule{what: "Aether's components", interval: 5 * time.Second}, stateless(s.components))
	c.objects = newFeed(spawn, schedule{what: "the objects", interval: 2 * time.Minute}, c.loadObjects)
	c.traffic = newFeed(spawn, schedule{what: "live traffic", interval: 2 * time.Second, linger: historyLength, rest: 1}, c.loadTraffic)
	if s.onCluster() {
		s.instance.Cluster.WatchCredentials(spawn, c.objects.expire) // no status shows a renewed certificate
		c.recovered = newFeed(spawn, schedule{what: "the endpoints", interval: 5 * time.Second},
			func(ctx context.Context, last sets.Set[object.Key]) (sets.Set[object.Key], error) {
				return c.loadRecovered(ctx, last, s.readiness)
			})
		c.checks = newFeed(spawn, schedule{what: "the installation checks", interval: time.Minute, rest: 10}, stateless(s.checks))
	}
	c.workloads = feeds[string, Workloads]{limit: maxNamespaces, create: func(namespace string) *feed[Workloads] {
		return newFeed(spawn, schedule{what: "the pods of namespace " + namespace, interval: 15 * time.Second},
			func(ctx context.Context, _ Workloads) (Workloads, error) { return s.workloads(ctx, namespace) })
	}}
	reader := cause.NewReader(s.instance)
	c.backends = feeds[key.Name, failure.Backend]{limit: maxServices, create: func(name key.Name) *feed[failure.Backend] {
		return newFeed(spawn, schedule{what: "Service " + name.String(), interval: 5 * time.Second},
			func(ctx context.Context, _ failure.Backend) (failure.Backend, error) {
				return reader.Backend(ctx, name.String()), nil
			})
	}}
	c.audits = feeds[string, *auditRecord]{limit: maxNamespaces, create: func(namespace string) *feed[*auditRecord] {
		return newFeed(spawn, schedule{what: "the audit of namespace " + namespace, interval: 15 * time.Second, rest: 1},
			func(ctx context.Context, _ *auditRecord) (*auditRecord, error) { return s.audit(ctx, namespace) })
	}}
	c.taps = feeds[tap.Filter, *requestLog]{limit: maxTaps, create: func(filter tap.Filter) *feed[*requestLog] {
		t := tap.NewSession(s.instance, filter)
		f := newFeed(spawn, schedule{what: "requests", interval: time.Second, rest: 1},
			func(ctx context.Context, last *requestLog) (*requestLog, error) { return extend(ctx, t, last) })
		f.idle = t.Close
		return f
	}}
}
