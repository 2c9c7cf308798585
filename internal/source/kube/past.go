package kube

import (
	"context"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/validate"
)

// Memory persists the last good versions of invalid objects across restarts.
type Memory interface {
	// Recall returns the stored versions. It may return a partial result with an error.
	Recall(ctx context.Context) (map[object.Key]object.Object, error)
	// Keep records o as the last good version of k, or removes the entry if o is nil. It is called
	// concurrently and must not block.
	Keep(k object.Key, o object.Object)
}

// lastGood holds the last good versions loaded at startup. It is read-only after load.
type past struct {
	memory Memory // may be nil
	left   map[object.Key]object.Object
}

// load reads the store and reports a failure as a problem. It returns an error only if ctx is done.
func (p *past) recall(ctx context.Context, in *intake) error {
	if p.memory == nil {
		return nil
	}
	var err error
	if p.left, err = p.memory.Recall(ctx); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		in.report("last good versions", source.Warning, "cannot restore the last good versions of invalid objects after the restart: "+err.Error())
	}
	return nil
}

// get returns the stored version of an object. It returns nil if there is none, if the UID differs, or
// if that version is no longer valid.
func (p *past) of(k object.Key, uid types.UID) object.Object {
	o := p.left[k]
	if o == nil || o.GetUID() != uid || validate.Problem(o) != "" {
		return nil
	}
	return o
}

func (p *past) keep(k object.Key, o object.Object) {
	if p.memory != nil {
		p.memory.Keep(k, o)
	}
}
