package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/identity/deny"
	denykube "aether.io/aether/internal/identity/deny/kube"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
)

const (
	denialTimeout  = 10 * time.Second // limits each API request and the controllers' confirmation
	denialPoll     = 100 * time.Millisecond
	releaseService = "coxswain-controller-discovery" // exists in every release, even without controller pods
)

// denials reads and edits the denial list of one installation.
type denials struct {
	installation *remote.Installation
	core         coreclient.CoreV1Interface
	release      deny.Release // without the trust domain, which only the controllers know
	flags        string       // the flags that select the installation, for suggested commands

	controllers []remote.Pod // the running replicas
	unlisted    error        // why the replicas are unknown
	// query returns the list that a replica has in effect.
	query func(context.Context, remote.Pod) (deny.Document, error)

	out, errOut io.Writer
}

// denials returns the denial list of the selected installation. It fails if the namespace evidently has
// no release, because an entry there would deny nothing.
func (t *target) denials(ctx context.Context, out, errOut io.Writer) (*denials, error) {
	d := &denials{release: deny.Release{Namespace: cmp.Or(t.ReleaseNamespace, remote.DefaultNamespace)}, out: out, errOut: errOut}
	client, _, err := t.Client()
	if err != nil {
		return nil, err
	}
	client = rest.CopyConfig(client)
	client.Timeout, client.QPS = denialTimeout, -1 // Edit has its own backoff
	if d.core, err = coreclient.NewForConfig(client); err != nil {
		return nil, err
	}
	if d.installation, err = t.Installation(); err != nil {
		return nil, err
	}
	for _, flag := range [][2]string{{"kubeconfig", t.Kubeconfig}, {"context", t.Context}, {"release-namespace", t.ReleaseNamespace}} {
		if flag[1] != "" {
			d.flags += " --" + flag[0] + " " + flag[1]
		}
	}
	d.query = func(ctx context.Context, p remote.Pod) (doc deny.Document, err error) {
		c := d.installation.PodClient(p)
		defer c.Close()
		err = c.Get(ctx, inspect.DenialsPath, &doc)
		return doc, err
	}
	switch d.controllers, d.unlisted = d.installation.Controllers(ctx); {
	case apierrors.IsForbidden(d.unlisted): // editing the list needs no access to pods
	case d.unlisted != nil:
		return nil, d.unlisted
	case len(d.controllers) == 0:
		if _, err := d.core.Services(d.release.Namespace).Get(ctx, releaseService, metav1.GetOptions{}); err != nil {
			return nil, fmt.Errorf("no Aether controller found in %s; check --release-namespace and --context", d.installation.Location())
		}
	}
	d.controllers = slices.DeleteFunc(d.controllers, func(p remote.Pod) bool { return !p.Running })
	return d, nil
}

func (d *denials) warn(format string, args ...any) {
	fmt.Fprintf(d.errOut, "Warning: "+format+"\n", args...)
}

// resolvedTarget is the target that an argument names.
type resolvedTarget struct {
	deny.Target

	// Set if the argument names a pod.
	pod                string // namespace/name
	namespace, account string
}

// resolve parses an argument, and looks up the UID of a pod/NAMESPACE/NAME.
func (d *denials) resolve(ctx context.Context, arg string) (resolvedTarget, error) {
	name, isPod := strings.CutPrefix(arg, "pod/")
	if !isPod {
		t, err := deny.ParseTarget(arg)
		return resolvedTarget{Target: t}, err
	}
	namespace, podName, _ := strings.Cut(name, "/")
	if namespace == "" || podName == "" || strings.Contains(podName, "/") {
		return resolvedTarget{}, fmt.Errorf("%q does not have the form pod/NAMESPACE/NAME", arg)
	}
	pod, err := d.core.Pods(namespace).Get(ctx, podName, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return resolvedTarget{}, fmt.Errorf("pod %s does not exist; for a deleted pod, pass its UID, which \"aetherctl identity list\" or the controller's log shows", name)
	case err != nil:
		return resolvedTarget{}, d.installation.Explain(err, "get", "pods", namespace)
	}
	t, err := deny.ParseTarget(string(pod.UID))
	return resolvedTarget{Target: t, pod: name, namespace: namespace, account: mesh.ServiceAccount(pod)}, err
}

// edit changes the ConfigMap and returns its new content.
func (d *denials) edit(ctx context.Context, change func(map[string]string) bool) (stored deny.Document, changed bool, err error) {
	m, changed, err := denykube.Edit(ctx, d.core.ConfigMaps(d.release.Namespace), change)
	if err != nil {
		return deny.Document{}, false, d.explain(err)
	}
	stored = d.release.Parse(m)
	for _, e := range stored.Invalid {
		d.warn("entry %s is invalid: %s", e.Name, e.Message)
	}
	return stored, changed, nil
}

func (d *denials) explain(err error) error {
	if failed, ok := errors.AsType[*denykube.RequestError](err); ok {
		return d.installation.Explain(failed.Err, failed.Verb, "configmaps", d.release.Namespace)
	}
	return err
}

// confirm prints how many replicas enforce the stored list, and returns the reviewed list.
func (d *denials) confirm(ctx context.Context, stored deny.Document) deny.Document {
	reviewed, n := d.review(ctx, stored)
	if n > 0 {
		fmt.Fprintf(d.out, "In effect on %d of %d running controller replicas.\n", n, len(d.controllers))
	}
	return reviewed
}

// review waits until the replicas have the stored list in effect, and warns about each one that does not.
// It returns the number of replicas that do, and the list with their matches and warnings, or else stored.
func (d *denials) review(ctx context.Context, stored deny.Document) (reviewed deny.Document, confirmed int) {
	switch {
	case d.unlisted != nil:
		d.warn("cannot ask the controllers whether the list is in effect: %v", d.unlisted)
	case len(d.controllers) == 0:
		d.warn("no controller is running; controllers load the list before they serve, and registrars receive it from them")
	}
	ctx, cancel := context.WithTimeout(ctx, denialTimeout)
	defer cancel()
	docs, errs := make([]deny.Document, len(d.controllers)), make([]error, len(d.controllers))
	var queries sync.WaitGroup
	for i, p := range d.controllers {
		queries.Go(func() { docs[i], errs[i] = d.await(ctx, p, stored) })
	}
	queries.Wait()
	reviewed = stored
	for i, p := range d.controllers {
		if errs[i] != nil {
			d.warn("cannot confirm that the list is in effect on controller %s: %v", p.Name, errs[i])
			continue
		}
		reviewed = docs[i]
		confirmed++
	}
	return reviewed, confirmed
}

// await polls a replica until it has the stored entries in effect.
func (d *denials) await(ctx context.Context, p remote.Pod, stored deny.Document) (deny.Document, error) {
	same := func(a, b deny.Entry) bool { return a.Name == b.Name && a.Target == b.Target }
	for {
		doc, err := d.query(ctx, p)
		if err != nil || slices.EqualFunc(doc.Entries, stored.Entries, same) {
			return doc, err
		}
		if run.Sleep(ctx, denialPoll) != nil {
			return doc, errors.New("it has another version of the list; check its log, and run \"aetherctl identity list\"")
		}
	}
}
