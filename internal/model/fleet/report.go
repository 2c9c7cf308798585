package fleet

import (
	"time"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Report carries the state of one controller replica's own clients to another replica. It must not be
// modified once shared.
type Report struct {
	// Full means that Clients is the complete list. Otherwise it holds only the clients that changed.
	Full    bool
	Clients []Client
}

// Client is the state of one pod's subscription to one scope. It holds no cache positions, because
// those are meaningless on another replica.
type Client struct {
	Scope   scope.Scope
	ID      string // pod name
	Removed bool   // the replica no longer lists the client; the fields below are zero

	Connected   bool
	Since       time.Time          // when Connected last changed
	Version     string             // last acknowledged version; empty before the first Ack
	Mark        resource.Watermark // the replica's watermark when it sent Version
	Answered    time.Time          // time of the last Ack or Nack
	InitialDiff int                // resources changed or removed by the stream's first snapshot
	Pending     map[resource.Name]time.Time
	Rejected    map[resource.Name]resource.Rejection
	RejectedAt  map[resource.Name]time.Time
	Lag         string // a Lag constant; empty if the client is not lagging
	LagSince    time.Time

	Details *Details // nil if unchanged since the previous report
}

// Details is the part of a Client that does not change with each Ack.
type Details struct {
	Peer       Peer
	BoundPorts []uint32
	Status     Status
}
