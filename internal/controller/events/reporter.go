// Package events decides which Kubernetes Events the controller emits: for quarantined routes,
// invalid Aether objects, problems of Ingresses, Services over the mesh quota and rejected bootstrap
// requests. Package kube/event rate-limits and writes them.
package events

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
)

// Event reasons.
const (
	ReasonBootstrapRejected = "BootstrapRejected"
	ReasonInvalidDenial     = "InvalidDenial"
	ReasonDenialWarning     = "DenialWarning"
	ReasonQuarantined       = "Quarantined"
	ReasonTrustConflict     = "TrustBundleNotOurs"
	ReasonTrustRefused      = "TrustBundleRefused"
	ReasonReleasesOverlap   = "ReleasesOverlap"
	ReasonMeshQuotaExceeded = "MeshQuotaExceeded"
	ReasonInvalid           = configv1.MeshConfigReasonInvalidConfig
	ReasonValid             = "ValidConfig"
)

// Config configures a Reporter.
type Config struct {
	Record  func(event.Event)              // must not block; nil discards Events
	Object  func(object.Key) object.Object // returns the current object, or nil if it is gone
	Service types.NamespacedName           // the discovery Service, subject of bootstrap Events
	Journal *journal.Journal               // also receives rejected bootstrap requests
}

// Reporter turns controller state into Events. It is safe for concurrent use.
type Reporter struct {
	c    Config
	wake run.Signal // tells Run that the maps below may have changed

	mu          sync.Mutex
	quarantined map[object.Key]string // replaced, never modified
	invalid     map[object.Key]invalidObject
	overQuota   map[object.Key]string
	ingresses   ingresses
}

// invalidObject identifies the stored version of an object and says why it failed validation.
type invalidObject struct {
	ref     corev1.ObjectReference
	message string
}

// New returns a Reporter.
func New(c Config) *Reporter {
	if c.Record == nil {
		c.Record = func(event.Event) {}
	}
	return &Reporter{
		c: c, wake: run.NewSignal(), invalid: map[object.Key]invalidObject{}, overQuota: map[object.Key]string{},
		ingresses: ingresses{wake: run.NewSignal(), warnings: map[object.Key]*ingressWarnings{}},
	}
}

// Warn emits a Warning Event about an object.
func (r *Reporter) Warn(about corev1.ObjectReference, reason, note string) {
	r.c.Record(event.Event{Regarding: about, Type: corev1.EventTypeWarning, Reason: reason, Note: note})
}

// BootstrapRejected implements [bootstrap.Events].
func (r *Reporter) BootstrapRejected(principal string, e bootstrap.Entry) {
	note := fmt.Sprintf("%s: %s", principal, e.Reason)
	if e.Error != "" {
		note += ": " + e.Error
	}
	if fix := e.Reason.Fix(); fix != "" {
		note += ". Fix: " + fix
	}
	r.c.Journal.Add(e.Time, journal.Problem, ReasonBootstrapRejected+": "+note, e)
	r.c.Record(event.Event{
		Regarding: corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: r.c.Service.Namespace, Name: r.c.Service.Name},
		Type:      corev1.EventTypeWarning, Reason: ReasonBootstrapRejected, Note: note, Count: e.Count,
	})
}

// SetQuarantined replaces the quarantined objects and their messages. The caller must not modify
// the map afterwards.
func (r *Reporter) SetQuarantined(messages map[object.Key]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.quarantined = messages
	r.wake.Send()
}

// Observe tracks which MeshConfigs, GatewayParameters and IngressParameters are invalid.
func (r *Reporter) Observe(changes []object.Change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range changes {
		if c.Key.Kind != object.MeshConfig && c.Key.Kind != object.GatewayParameters && c.Key.Kind != object.IngressParameters {
			continue
		}
		if c.Rejection == "" {
			delete(r.invalid, c.Key)
		} else {
			r.invalid[c.Key] = invalidObject{message: c.Rejection, ref: corev1.ObjectReference{
				APIVersion: configv1.GroupVersion().String(), Kind: string(c.Key.Kind), Namespace: c.Key.Namespace, Name: c.Key.Name, UID: c.UID,
			}}
		}
		r.wake.Send()
	}
}

// Run emits an Event when an object is quarantined, becomes invalid or becomes valid again, and
// when the reason changes. It repeats the Events of the mesh quota. Only the leader calls it. It returns when ctx is done.
func (r *Reporter) Run(ctx context.Context) error {
	var lastQuarantined map[object.Key]string
	var lastInvalid map[object.Key]invalidObject
	reported, period := map[string][]string{}, time.NewTicker(repeatPeriod)
	defer period.Stop()
	for {
		r.mu.Lock()
		quarantined, invalid, overQuota := r.quarantined, maps.Clone(r.invalid), maps.Clone(r.overQuota)
		r.mu.Unlock()
		r.reportQuarantined(lastQuarantined, quarantined)
		r.reportInvalid(lastInvalid, invalid)
		r.reportOverQuota(overQuota, reported)
		lastQuarantined, lastInvalid = quarantined, invalid
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-r.wake:
		case <-period.C:
			clear(reported)
		}
	}
}

func (r *Reporter) reportQuarantined(previous, current map[object.Key]string) {
	for k, message := range current {
		if o := r.c.Object(k); o != nil && previous[k] != message {
			r.Warn(event.Regarding(o), ReasonQuarantined, message)
		}
	}
}

func (r *Reporter) reportInvalid(previous, current map[object.Key]invalidObject) {
	for k, o := range current {
		if previous[k] != o {
			r.Warn(o.ref, ReasonInvalid, o.message)
		}
	}
	for k := range previous {
		if _, stillInvalid := current[k]; stillInvalid {
			continue
		}
		if o := r.c.Object(k); o != nil {
			r.c.Record(event.Event{Regarding: event.Regarding(o), Type: corev1.EventTypeNormal, Reason: ReasonValid, Note: "the configuration is valid again and in effect"})
		}
	}
}
