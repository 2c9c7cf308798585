package ca_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/test/framework/must"
)

// backup returns a function that restores the Secret and the ConfigMap as they are now.
func (c *cluster) backup() (restore func()) {
	secret, configMap := c.secret, c.configMap
	return func() { c.secret, c.configMap = secret, configMap }
}

func TestEtcdRestoreDoesNotBringBackARetiredCA(t *testing.T) {
	for name, duringRotation := range map[string]bool{"a backup from before the rotation": false, "a backup of its first step": true} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			a, b := c.replica(auto), c.replica(auto)
			restore := c.backup()
			if c.begin(a); duringRotation {
				restore = c.backup()
			}
			advanceTo(t, a, ca.StepIdle)
			c.refresh(b)
			next := a.Rotation().Target
			for range 2 { // the second time, only replicas that started after the first restore are running
				restore()
				late := c.replica(auto) // sees the backup first
				c.refresh(a, b, late, a, late)
				c.expect(ca.StepIdle, next, next, []ca.Info{next}, a, b, late)
				if len(c.secret.NextKey) > 0 {
					t.Error("the Secret still has two CAs")
				}
				a, b = c.replica(auto), c.replica(auto)
				c.expect(ca.StepIdle, next, next, []ca.Info{next}, a, b)
			}
		})
	}
}

func TestEtcdRestoreDoesNotUndoAnUrgentRotation(t *testing.T) {
	c := newCluster(t)
	a := c.replica(auto)
	restore := c.backup()
	c.secret.Request = must.Get(json.Marshal(ca.Request{Replace: a.Rotation().Target.ID, Now: true}))(t)
	c.begin(a)
	next := a.Rotation().Target
	restore()
	c.refresh(a, a)
	if a.Rotation().Target != next || c.replica(auto).Rotation().Target != next {
		t.Error("the rotation returns to the compromised CA")
	}
}

func TestRetiredExternalCAIsRejected(t *testing.T) {
	c := newCluster(t)
	c.supply()
	a := c.replica(external)
	restore := c.backup()
	c.supply()
	c.refresh(a)
	advanceTo(t, a, ca.StepIdle)
	next := a.Rotation().Target
	restore()
	if err := a.Refresh(t.Context()); err == nil || !strings.Contains(err.Error(), "retired") {
		t.Errorf("got %v, want an error about the retired CA", err)
	}
	c.expect(ca.StepIdle, next, next, []ca.Info{next}, a)
	c.supply()
	c.refresh(a)
	if a.Rotation().Step != ca.StepPrepare {
		t.Error("a new CA starts no rotation")
	}
}

func TestDeletedCAIsWrittenBackInAutoMode(t *testing.T) {
	for name, writable := range map[string]bool{"auto": auto, "external": external} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t)
				c.begin(c.replica(auto))
				a, want := c.replica(writable), c.secret
				for range 2 {
					c.secret = ca.Material{}
					if err := a.Refresh(t.Context()); !errors.Is(err, ca.ErrAbsent) {
						t.Fatalf("right after the deletion: %v, want time to create another CA", err)
					}
					advance(time.Minute)
					if err := a.Refresh(t.Context()); (err == nil) != writable || c.secret.Equal(want) != writable {
						t.Fatalf("got %v; both CAs are stored again: %t", err, c.secret.Equal(want))
					}
				}
			})
		})
	}
}
