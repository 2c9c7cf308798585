package kube

import (
	"context"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/validate"
)

// LastGoodStore persists the last good versions of invalid objects across restarts.
type LastGoodStore interface {
	// Load returns the stored versions. It may return a partial result with an error.
	Load(ctx context.Context) (map[object.Key]object.Object, error)
	// Set records o as the last good version of k, or removes the entry if o is nil. It is called
	// concurrently and must not block.
	Set(k object.Key, o object.Object)
}

// lastGood holds the last good versions loaded at startup. It is read-only after load.
type lastGood struct {
	store  LastGoodStore // may be nil
	loaded map[object.Key]object.Object
}

// load reads the store and reports a failure as a problem. It returns an error only if ctx is done.
func (p *lastGood) load(ctx context.Context, in *batcher) error {
	if p.store == nil {
		return nil
	}
	var err error
	if p.loaded, err = p.store.Load(ctx); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		in.report("last good versions", source.Warning, "cannot restore the last good versions of invalid objects after the restart: "+err.Error())
	}
	return nil
}

// get returns the stored version of an object. It returns nil if there is none, if the UID differs, or
// if that version is no longer valid.
func (p *lastGood) get(k object.Key, uid types.UID) object.Object {
	o := p.loaded[k]
	if o == nil || o.GetUID() != uid || validate.Problem(o) != "" {
		return nil
	}
	return o
}

func (p *lastGood) set(k object.Key, o object.Object) {
	if p.store != nil {
		p.store.Set(k, o)
	}
}
