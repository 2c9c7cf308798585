// Package ha supports running several controller replicas. It elects the one that may write to the
// API server, and finds the other replicas. Conflicts between releases
// are handled by package ownership.
package ha

import (
	"context"
	"crypto/rand"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/kube/election"
	"aether.io/aether/internal/process/journal"
)

// leaseName is the leader election Lease in the release namespace.
const leaseName = "aether-controller"

// Config configures leader election. All fields are required.
type Config struct {
	Client    *rest.Config
	Namespace string // release namespace
	Hostname  string // name of this replica
	// OnLeaseError is called when the Lease cannot be read or written, and with nil on recovery.
	OnLeaseError func(lease string, err error)
	Journal      *journal.Journal // records leadership changes
	Log          *slog.Logger
	Registerer   prometheus.Registerer
}

// WhileLeader returns a function that takes part in the election until its context is done, and
// runs lead for as long as this replica holds the Lease.
func WhileLeader(c Config, lead func(context.Context) error) (func(context.Context) error, error) {
	lease, err := election.Lease(c.Client, c.Namespace, leaseName, c.Hostname+"_"+rand.Text())
	if err != nil {
		return nil, err
	}
	e, err := election.New(election.Config{
		Lock: lease, Lead: lead, Log: c.Log, Registerer: c.Registerer,
		OnLeaseAccess: func(err error) { c.OnLeaseError("Lease/"+c.Namespace+"/"+leaseName, err) },
		OnChange: func(leading bool) {
			text := "this replica is no longer the leader"
			if leading {
				text = "this replica is now the leader"
			}
			c.Journal.Add(time.Now(), journal.State, text, nil)
		},
	})
	if err != nil {
		return nil, err
	}
	return e.Run, nil
}
