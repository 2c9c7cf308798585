package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/identity/ca"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/run"
)

const (
	caPoll = 500 * time.Millisecond
	// caReload is the longest that a controller takes to load a changed Secret.
	caReload = 5 * time.Second
	// caStall is how long the controller may be unreachable, failing, or without a reaction to a request
	// before a command gives up. It covers a leader election.
	caStall = 2 * time.Minute
)

const caPermissions = `

On a cluster you need permission to patch the CA Secret, list pods and create pods/portforward.`

// caOrder is the goal of one ca command.
type caOrder struct {
	step ca.Step // the step to push the rotation to
	now  bool    // the key is compromised
	wait bool    // return only when the rotation has ended
}

func caRotateCommand(env Environment) *cobra.Command {
	t := target{env: env}
	order := caOrder{step: ca.StepPrepare}
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the CA",
		Long: `Replace the CA in four steps: prepare, sign, switch and retire. Each step waits until all
proxies, agents and registrars are ready for the next, so no request is lost. The controller
continues after this command returns. If a rotation is in progress, no other one starts.

Use --now if the key was stolen. It generates another CA even during a rotation, and keeps the
order of the steps. Each step waits at most one minute, and only for controller replicas and
connected clients. The command returns when the previous CA is retired, and lists what it did
not wait for. Mesh traffic to and from those clients can fail until they reconnect.

In mode external, a rotation starts when you replace the CA Secret. Then --wait and --now apply
to that rotation.` + caPermissions,
		Example: `  aetherctl ca rotate --wait
  aetherctl ca rotate --now`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return t.driveCA(cmd, order) },
	}
	t.flags(cmd)
	cmd.Flags().BoolVar(&order.now, "now", false, "retire a compromised CA as fast as is safe; implies --wait")
	cmd.Flags().BoolVar(&order.wait, "wait", false, "return only when the previous CA is retired")
	return cmd
}

func caStepCommand(env Environment, name string, step ca.Step, short string) *cobra.Command {
	t := target{env: env}
	order := caOrder{step: step}
	long := `.

The command pushes the current rotation on to this step. Earlier steps stop waiting for clients,
so mesh traffic of the clients that "aetherctl ca status" lists can fail until they catch up.
Later steps wait as usual.`
	if step == ca.StepPrepare {
		long = `. The later steps follow automatically, as with "aetherctl ca rotate".`
	}
	cmd := &cobra.Command{
		Use: name, Short: short, Long: short + long + caPermissions, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return t.driveCA(cmd, order) },
	}
	t.flags(cmd)
	cmd.Flags().BoolVar(&order.wait, "wait", false, "return only when the previous CA is retired")
	return cmd
}

// driveCA stores the request for an order, waits until it has taken effect and prints the status.
func (t *target) driveCA(cmd *cobra.Command, order caOrder) error {
	ctx := cmd.Context()
	i, err := t.dial()
	if err != nil {
		return err
	}
	defer i.Close()
	read := func(ctx context.Context) (rotation.Status, error) { return caStatus(ctx, i) }
	s, err := settledCAStatus(ctx, read)
	if err != nil {
		return err
	}
	request, err := order.request(s)
	if err != nil {
		return err
	}
	if request != (ca.Request{}) {
		if err := t.storeCARequest(ctx, i, s, request); err != nil {
			return err
		}
	}
	if order.now && slices.ContainsFunc(s.Previous, func(c ca.Info) bool { return c.Root == s.CA.Root }) {
		fmt.Fprintln(cmd.ErrOrStderr(), "Warning: both CAs have the same root, so the previous CA's key stays valid until its certificate expires. Supply a CA under another root to revoke it.")
	}
	if s, err = order.await(ctx, read, s, request, cmd.ErrOrStderr()); err != nil {
		return err
	}
	return t.printCA(cmd.OutOrStdout(), s)
}

// settledCAStatus returns the status. If an external CA is idle, it first gives the controller time to
// notice a Secret that was replaced just before the command.
func settledCAStatus(ctx context.Context, status func(context.Context) (rotation.Status, error)) (rotation.Status, error) {
	for start := time.Now(); ; {
		s, err := status(ctx)
		if err != nil || s.Mode != rotation.ModeExternal || s.Step != ca.StepIdle || time.Since(start) >= caReload {
			return s, err
		}
		if err := run.Sleep(ctx, caPoll); err != nil {
			return s, err
		}
	}
}

// request returns the request that carries out the order, or the zero value if none is needed.
func (o caOrder) request(s rotation.Status) (ca.Request, error) {
	idle, external := s.Step == ca.StepIdle, s.Mode == rotation.ModeExternal
	switch {
	case s.CA.ID == "":
		return ca.Request{}, fmt.Errorf("the controller has no CA to rotate: %s", cmp.Or(s.Error, "it is still starting"))
	case idle && o.step != ca.StepPrepare:
		return ca.Request{}, errors.New(`no CA rotation is in progress; start one with "aetherctl ca rotate"`)
	case idle && external:
		return ca.Request{}, fmt.Errorf(`the mode is external, so the controller cannot generate a CA. Replace tls.crt and tls.key in %s; `+
			`with cert-manager, run "cmctl renew" on its Certificate, which needs privateKey.rotationPolicy Always for a new key. `+
			`The rotation then starts by itself. Follow it with "aetherctl ca rotate --wait", or shorten it with "aetherctl ca rotate --now"`, s.Location)
	case o.now && external:
		if slices.ContainsFunc(s.Previous, func(c ca.Info) bool { return c.KeyID == s.CA.KeyID }) {
			return ca.Request{}, fmt.Errorf("the new CA in %s has the same key as the previous one; replace the key first", s.Location)
		}
		return ca.Request{Replace: s.Previous[0].ID, Now: true}, nil
	case o.now || idle:
		return ca.Request{Replace: s.CA.ID, Now: o.now}, nil
	case !s.Step.Before(o.step):
		return ca.Request{}, nil
	case s.Urgent:
		return ca.Request{Target: s.CA.ID, Step: o.step, Replace: s.Previous[0].ID, Now: true}, nil
	}
	return ca.Request{Target: s.CA.ID, Step: o.step}, nil
}

func (t *target) storeCARequest(ctx context.Context, i *instance.Instance, s rotation.Status, request ca.Request) error {
	text, err := json.Marshal(request)
	if err != nil {
		return err
	}
	if i.Cluster == nil {
		return atomicfile.Write(filepath.Join(i.State.CA(), ca.RequestFile), text, 0o600)
	}
	client, _, err := t.Client()
	if err != nil {
		return err
	}
	namespace := cmp.Or(t.ReleaseNamespace, remote.DefaultNamespace)
	secret, err := cakube.NewSecret(cakube.SecretConfig{Client: client, Namespace: namespace, Name: s.Secret})
	if err != nil {
		return err
	}
	if err := secret.SetRequest(ctx, text); err != nil {
		return i.Cluster.Explain(err, "patch", "secrets", namespace)
	}
	return nil
}

// await polls the status, starting from s, until the order is fulfilled. It prints each step to progress.
func (o caOrder) await(ctx context.Context, status func(context.Context) (rotation.Status, error), s rotation.Status, request ca.Request, progress io.Writer) (rotation.Status, error) {
	goal, printed, healthy := o.step, "", time.Now()
	if o.wait || o.now {
		goal = ca.StepIdle
	}
	for {
		started := s.CA.ID != request.Replace
		if text := rotation.Describe(s.Step, s.CA.KeyID); started && text != printed {
			printed = text
			fmt.Fprintln(progress, "CA rotation", text)
		}
		if started && !s.Step.Before(goal) {
			return s, nil
		}
		if err := run.Sleep(ctx, caPoll); err != nil {
			return s, fmt.Errorf("stopped waiting; the controller continues the rotation: %w", err)
		}
		latest, err := status(ctx)
		if err == nil && latest.CA.ID != "" {
			s = latest
		}
		switch {
		case err != nil:
		case latest.Error != "":
			err = errors.New(latest.Error)
		case s.CA.ID == request.Replace:
			err = errors.New("no controller has acted on the request; check that one is the leader")
		default:
			healthy = time.Now()
		}
		if time.Since(healthy) > caStall {
			return s, fmt.Errorf("the CA rotation made no progress for %s, but the request remains in effect: %w", caStall, err)
		}
	}
}
