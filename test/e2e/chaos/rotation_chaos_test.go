//go:build cluster

package chaos_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const (
	caSecret    = "coxswain-discovery-ca"
	trustBundle = "configmap/coxswain-discovery-trust"
	// rotationTimeout limits a rotation. It includes a restart of the leader at each step.
	rotationTimeout = 6 * time.Minute
)

// caStatus is the output of "aetherctl ca status".
type caStatus struct {
	Step       string                  `json:"step"`
	KeyID      string                  `json:"keyId"`
	WaitingFor []struct{ Name string } `json:"waitingFor"`
	Cuts       json.RawMessage         `json:"cuts"` // steps that ended without waiting for every client
}

func (r *rig) caStatus(ctx context.Context) (status caStatus, err error) {
	var stderr strings.Builder
	cmd := r.mesh().AetherctlCommand(ctx, "ca", "status", "--output=json")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return status, fmt.Errorf("aetherctl ca status: %w: %s", err, &stderr)
	}
	err = json.Unmarshal(out, &status)
	return status, err
}

// roots returns the PEM certificates in the trust bundle.
func (r *rig) roots() (out []string) {
	r.Helper()
	rest := []byte(r.kubectl("", "get", trustBundle, "--namespace="+release.Namespace, `--output=jsonpath={.data.ca\.crt}`))
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return out
		}
		out = append(out, string(pem.EncodeToMemory(block)))
	}
}

// rotation runs a rotation while pods join. Afterwards, another key must sign and the old root must be gone.
func (r *rig) rotation(start func()) {
	r.Helper()
	before, err := r.caStatus(r.Context())
	must.NoError(r, errors.Join(err, want(before.Step, "idle")))
	oldRoots := r.roots()
	r.whileJoining(func() {
		start()
		var step string
		wait.ForContext(r, "the rotation ends", func(ctx context.Context) error {
			now, err := r.caStatus(ctx)
			if err != nil {
				return err
			}
			if now.Step != step {
				step = now.Step
				r.Logf("%s step %s, waiting for %s", timestamp(), now.Step, now.WaitingFor)
			}
			if now.Step != "idle" || now.KeyID == before.KeyID {
				return fmt.Errorf("step %s, signing key %s, waiting for %s", now.Step, now.KeyID, now.WaitingFor)
			}
			if len(now.Cuts) > 0 {
				r.Errorf("the rotation did not wait for every client: %s", now.Cuts)
			}
			return nil
		}, wait.Timeout(rotationTimeout), wait.Pause(time.Second), wait.Dump(timestamp))
		r.eventually("only the new root is trusted", func(context.Context) error {
			if roots := r.roots(); len(roots) != 1 || slices.Contains(oldRoots, roots[0]) {
				return fmt.Errorf("the trust bundle is %s and was %s", roots, oldRoots)
			}
			return nil
		})
	})
}

func (r *rig) rotate() {
	r.rotation(func() { r.mesh().Aetherctl("ca", "rotate") })
}

// replaceCA replaces the external CA's Secret, as cert-manager does when it renews the CA with a new key.
func (r *rig) replaceCA() {
	ca := keypair.Authority(r, "external CA", nil)
	patch, err := json.Marshal(map[string]map[string][]byte{"data": {"tls.crt": ca.CertPEM(), "tls.key": ca.KeyPEM(r)}})
	must.NoError(r, err)
	r.rotation(func() {
		r.kubectl(string(patch), "patch", "secret", caSecret, "--namespace="+release.Namespace, "--type=merge", "--patch-file=/dev/stdin")
	})
	if roots := r.roots(); !slices.Equal(roots, []string{string(ca.CertPEM())}) {
		r.Errorf("the trust bundle is %s, want the certificate in the Secret", roots)
	}
}

// rotateAndKill kills the leader once in each step of a rotation. The retire step is a single write.
func (r *rig) rotateAndKill() {
	r.replaceControllers()
	r.rotation(func() {
		replicas := r.controllers()
		// A step can end within a second, possibly before the command returns.
		var stderr strings.Builder
		cmd := r.mesh().AetherctlCommand(r.Context(), "ca", "rotate")
		cmd.Stderr = &stderr
		must.NoError(r, cmd.Start())
		for _, step := range []string{"prepare", "sign", "switch"} {
			inStep := `coxswain_discovery_ca_rotation_step{step="` + step + `"}`
			leader := r.leader(replicas, inStep)
			if leader.pid == 0 {
				must.NoError(r, leader.findProcess())
			}
			r.killController(leader, "in step "+step)
			// Nothing advances the rotation until the Lease expires, so the other replica must stay in the step.
			for i, c := range replicas {
				if c.pod == leader.pod {
					replicas[i].pid = 0 // the other replica could finish the rotation during a wait for the restart
				} else if _, down := r.metric(r.Context(), c.address, leaderMetric); c.pid != 0 || down == nil {
					r.waitForMetricAbove(c.address, inStep, 0)
				}
			}
		}
		if err := cmd.Wait(); err != nil {
			r.Errorf("aetherctl ca rotate: %v: %s", err, &stderr)
		}
	})
}
