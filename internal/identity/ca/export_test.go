package ca

import "context"

// Refresh exposes a single synchronous refresh to the fuzz test.
func (a *Authority) Refresh(ctx context.Context) error { return a.refresh(ctx) }
