package pipeline

import (
	"context"
	"time"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Restore loads the quarantine entries that a previous process saved. Call it before the first Apply.
// An error is not fatal: readable entries are still used, and the other routes are bisected again and
// omitted if no earlier version is known.
func (p *Pipeline) Restore(ctx context.Context) error {
	if p.c.Store == nil {
		return nil
	}
	entries, err := p.c.Store.Load(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.persisted, p.restored = entries, true
	p.bisector.Restore(entries)
	return err
}

// Save schedules a write of the quarantine entries even if they are unchanged, because another replica
// may have written the store. It does nothing before Restore.
func (p *Pipeline) Save() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.restored {
		return
	}
	p.unsaved.Send()
}

// persist saves the quarantine entries in the background whenever they change, until ctx is done.
func (p *Pipeline) persist(ctx context.Context) {
	if p.c.Store == nil {
		return
	}
	retry := time.NewTimer(time.Hour)
	defer retry.Stop()
	var fault run.LastError
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.unsaved:
		case <-retry.C:
		}
		p.mu.Lock()
		entries := p.persisted
		p.mu.Unlock()
		retry.Stop()
		err := p.c.Store.Save(ctx, entries)
		isNew := fault.Changed(err)
		switch {
		case err == nil:
			continue
		case ctx.Err() != nil:
			return
		case isNew:
			p.c.Log.Error("cannot save quarantine entries; will retry", logkey.Error, err, logkey.Wait, p.c.Retry)
		}
		retry.Reset(p.c.Retry)
	}
}
