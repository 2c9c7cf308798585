// Package snapshot defines the values exchanged between the controller's snapshot cache and its
// subscribers, and how both sides compute versions. It does no I/O.
//
// # Versions
//
// A version is the resource.Set of all resources in a scope, whether or not Envoy accepted them. A
// subscriber therefore tracks every resource it received in a [Store], including rejected content.
// Only internal/proxy/xds tracks the resources that Envoy runs. The subscriber derives its version,
// Subscribe.have_version and its Inventory from the received resources, so the controller never
// resends an unchanged resource, even a rejected one.
//
// # Responses
//
// Each [Response] covers the whole version, not only the latest changes. It lists every resource that is
// rejected or still warming in Envoy, including earlier rejections that still apply. Each response
// replaces the previous one.
//
// The first snapshot on a stream is sent even if it has no changes, so that the response reports
// Envoy's current state.
package snapshot

import (
	"errors"

	"aether.io/aether/internal/model/resource"
)

// Errors that prevent or end a subscription.
var (
	// ErrNotSynced means that the configuration source has not completed its initial sync, or that
	// nothing has been published for the scope yet.
	ErrNotSynced = errors.New("the configuration source has not been read yet")
	// ErrBehind means that the subscriber's watermark is newer than this replica's.
	ErrBehind = errors.New("this replica is behind the subscriber's configuration")
	// ErrSuperseded means that a newer stream from the same pod replaced this one.
	ErrSuperseded = errors.New("superseded by a newer stream of the same pod")
	// ErrUnknownVersion means that this replica does not recognize the subscriber's version. The
	// subscriber must send an inventory.
	ErrUnknownVersion = errors.New("the subscriber's version is unknown to this replica")
	// ErrUnexpectedResponse means that the subscriber sent an unsolicited response or inventory.
	ErrUnexpectedResponse = errors.New("response does not match any message sent on this stream")
	// ErrClosed means that the subscription was closed.
	ErrClosed = errors.New("subscription closed")
	// ErrVersion means that applying a snapshot does not produce its announced version.
	ErrVersion = errors.New("content does not match the announced version")
)

// ClientState is the state that a subscriber reports when it subscribes.
type ClientState struct {
	Version string               // version of the received resources; empty if there are none
	Refused []resource.Rejection // resources that Envoy rejected; Hash is set, Detail is not
	Mark    resource.Watermark   // highest watermark that the subscriber has seen
}

// Ref is an inventory entry: a resource name and its content hash.
type Ref struct {
	resource.Name
	Hash resource.Hash
}

// Snapshot is an update sent to a subscriber: the difference between the resources sent earlier and a
// version of the subscriber's scope. It must not be modified, because its resources are shared.
type Snapshot struct {
	Nonce uint64 // strictly increasing within a stream, starting at 1
	resource.Update
}

// Response is a subscriber's reply to a snapshot. Envoy accepted every resource of the version that is
// not listed as rejected. See the package comment for details.
type Response struct {
	Nonce            uint64
	Version          string
	resource.Outcome // hashes of rejected resources are optional
}
