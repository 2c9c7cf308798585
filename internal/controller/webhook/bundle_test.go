package webhook

import (
	"context"
	"errors"
	"log/slog"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	admissionclient "k8s.io/client-go/kubernetes/typed/admissionregistration/v1"

	"aether.io/aether/internal/identity/svid"
)

// fakeConfigurations serves an empty list followed by the events of one watch.
type fakeConfigurations struct {
	admissionclient.ValidatingWebhookConfigurationInterface
	events *watch.FakeWatcher
}

func (fakeConfigurations) List(context.Context, metav1.ListOptions) (*admissionregistrationv1.ValidatingWebhookConfigurationList, error) {
	return &admissionregistrationv1.ValidatingWebhookConfigurationList{}, nil
}

func (f fakeConfigurations) Watch(_ context.Context, o metav1.ListOptions) (watch.Interface, error) {
	if o.SendInitialEvents != nil {
		return nil, errors.New("streaming lists are not supported")
	}
	return f.events, nil
}

func TestTrustsReflectsWatchedCABundle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api := fakeConfigurations{events: watch.NewFake()}
		b := &Bundle{client: api, log: slog.New(slog.DiscardHandler)}
		go func() {
			if err := b.Run(t.Context()); !errors.Is(err, context.Canceled) {
				t.Errorf("Run = %v", err)
			}
		}()
		issuer, other := newAuthority(t), newAuthority(t)
		cert := issuer.issue(time.Now().Add(time.Hour))
		for i, step := range []struct {
			event watch.EventType
			ca    authority
			want  bool
		}{
			{watch.Added, other, false},
			{watch.Modified, issuer, true},
			{watch.Modified, other, false},
			{watch.Deleted, other, true},
		} {
			api.events.Action(step.event, &admissionregistrationv1.ValidatingWebhookConfiguration{
				ObjectMeta: metav1.ObjectMeta{Name: "aether", UID: "u", ResourceVersion: strconv.Itoa(i + 1)},
				Webhooks: []admissionregistrationv1.ValidatingWebhook{{
					Name: HookName, ClientConfig: admissionregistrationv1.WebhookClientConfig{CABundle: svid.NewBundle(step.ca.Cert).PEM()},
				}},
			})
			synctest.Wait()
			if got := b.Trusts(cert); got != step.want {
				t.Errorf("step %d (%s): Trusts = %t, want %t", i, step.event, got, step.want)
			}
		}
	})
}
