package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/identity/deny"
)

const (
	cartID  = "spiffe://cluster.local/ns/shop/sa/cart"
	cartUID = "0b8a6d0e-1111-4f6e-9c55-3f2f7c1d9a01"
)

// denialAPI is a fake API server with the endpoints that the identity commands use. The release's
// controller pod is not running.
type denialAPI struct {
	data      map[string]string // nil if the ConfigMap does not exist
	forbidden string            // "METHOD resource" that gets a 403
	racer     map[string]string // replaces data just before the first write, which then conflicts
}

func (a *denialAPI) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	fail := func(code int, reason string) {
		w.WriteHeader(code)
		fmt.Fprintf(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":%q,"code":%d}`, reason, code)
	}
	pod := func(account string) {
		fmt.Fprintf(w, `{"kind":"Pod","apiVersion":"v1","metadata":{"uid":%q},"spec":{"serviceAccountName":%q}}`, cartUID, account)
	}
	path := strings.TrimPrefix(req.URL.Path, "/api/v1/namespaces/")
	switch {
	case req.Method+" "+strings.Split(path, "/")[1] == a.forbidden:
		fail(http.StatusForbidden, "Forbidden")
	case path == "aether-system/pods":
		fmt.Fprint(w, `{"kind":"PodList","apiVersion":"v1","items":[{"metadata":{"name":"controller"}}]}`)
	case strings.HasSuffix(path, "/pods"):
		fmt.Fprint(w, `{"kind":"PodList","apiVersion":"v1"}`)
	case path == "shop/pods/cart-1":
		pod("cart")
	case path == "aether-system/pods/controller":
		pod("aether-controller")
	case !strings.HasPrefix(path, "aether-system/configmaps"), req.Method == http.MethodGet && a.data == nil:
		fail(http.StatusNotFound, "NotFound")
	case req.Method != http.MethodGet && a.racer != nil:
		a.data, a.racer = a.racer, nil
		fail(http.StatusConflict, map[string]string{http.MethodPost: "AlreadyExists", http.MethodPut: "Conflict"}[req.Method])
	default:
		m := &corev1.ConfigMap{Data: a.data}
		if body, _ := io.ReadAll(req.Body); len(body) > 0 {
			m = &corev1.ConfigMap{}
			_, _, _ = scheme.Codecs.UniversalDeserializer().Decode(body, nil, m)
			a.data = m.Data
		}
		m.Name = deny.ConfigMapName
		_ = scheme.Codecs.LegacyCodec(corev1.SchemeGroupVersion).Encode(m, w)
	}
}

func TestIdentityCommands(t *testing.T) {
	type data = map[string]string
	const cartKey, uidKey = "spiffe-id.shop.cart", "pod-uid." + cartUID
	for name, c := range map[string]struct {
		api   denialAPI
		args  string
		words string // expected in the output or the error
		fails bool
		want  data
	}{
		"deny a SPIFFE ID":       {args: "deny " + cartID + " --reason stolen", words: "To undo: aetherctl identity allow " + cartID, want: data{cartKey: cartID + " # stolen"}},
		"deny a pod":             {args: "deny pod/shop/cart-1 --reason stolen", words: "no controller is running", want: data{uidKey: cartUID + " # pod shop/cart-1: stolen"}},
		"deny twice":             {api: denialAPI{data: data{"mine": cartID}}, args: "deny " + cartID, words: "entry mine already denies", want: data{"mine": cartID}},
		"a concurrent creation":  {api: denialAPI{racer: data{"other": cartUID}}, args: "deny " + cartID, words: "Denied", want: data{"other": cartUID, cartKey: cartID}},
		"a concurrent update":    {api: denialAPI{data: data{}, racer: data{"other": cartUID}}, args: "deny " + cartID, words: "Denied", want: data{"other": cartUID, cartKey: cartID}},
		"pods cannot be listed":  {api: denialAPI{forbidden: "GET pods"}, args: "deny " + cartID, words: "permission to list pods", want: data{cartKey: cartID}},
		"no permission":          {api: denialAPI{forbidden: "POST configmaps"}, args: "deny " + cartID, words: "permission to create configmaps", fails: true},
		"the controller's ID":    {args: "deny spiffe://cluster.local/ns/aether-system/sa/aether-controller", words: "cannot be denied", fails: true},
		"the controller's pod":   {args: "deny pod/aether-system/controller", words: "cannot be denied", fails: true},
		"a missing pod":          {args: "deny pod/shop/gone", words: "pod shop/gone does not exist", fails: true},
		"a pod without a name":   {args: "deny pod/cart-1", words: "pod/NAMESPACE/NAME", fails: true},
		"an unknown form":        {args: "deny cart", words: `"cart" is not a SPIFFE ID`, fails: true},
		"the wrong namespace":    {args: "deny " + cartID + " --release-namespace shop", words: "no Aether controller found in namespace shop", fails: true},
		"allow a target":         {api: denialAPI{data: data{"a": cartID, "b": cartUID}}, args: "allow " + cartID, words: "Removed", want: data{"b": cartUID}},
		"allow an invalid entry": {api: denialAPI{data: data{"typo": "x", "b": cartUID}}, args: "allow typo", words: "Removed typo", want: data{"b": cartUID}},
		"allow an unknown name":  {args: "allow typo", words: "no entry has that name", fails: true},
		"allow twice":            {args: "allow " + cartID, words: "Nothing changed"},
		"a broader entry stays":  {api: denialAPI{data: data{"a": cartID, "b": cartUID}}, args: "allow pod/shop/cart-1", words: "entry a still denies", want: data{"a": cartID}},
		"an empty list":          {args: "list", words: "No identity is denied."},
		"an empty list as JSON":  {args: "list -o json", words: `"entries": []`},
		"list an invalid entry":  {api: denialAPI{data: data{"typo": "x"}}, args: "list", words: `Invalid: entry typo: "x" is not`, want: data{"typo": "x"}},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(&c.api)
			defer server.Close()
			var out strings.Builder
			cmd := NewCommand(isolatedEnvironment(t))
			cmd.SetArgs(append(strings.Fields("identity "+c.args), "--kubeconfig", kubeconfig(t, server)))
			cmd.SetOut(&out)
			cmd.SetErr(&out)
			err := cmd.ExecuteContext(t.Context())
			if got := fmt.Sprint(&out, err); !strings.Contains(got, c.words) || (err != nil) != c.fails {
				t.Errorf("got %s, want %q", got, c.words)
			}
			if diff := cmp.Diff(c.want, c.api.data); diff != "" {
				t.Errorf("ConfigMap: %s", diff)
			}
		})
	}
}

func TestDenialIsConfirmedByEachReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := deny.Release{Namespace: "aether-system"}
		stored := release.Parse(&corev1.ConfigMap{Data: map[string]string{"cart": cartID}})
		var out strings.Builder
		queries := 0
		d := &denials{
			out: &out, errOut: &out, controllers: []remote.Pod{{Name: "slow"}, {Name: "stale"}, {Name: "unreachable"}},
			query: func(_ context.Context, p remote.Pod) (deny.Document, error) {
				switch p.Name {
				case "unreachable":
					return deny.Document{}, errors.New("no tunnel")
				case "slow":
					if queries++; queries > 3 {
						return release.Review(stored, nil), nil
					}
				}
				return release.Parse(nil), nil
			},
		}
		if e := d.confirm(t.Context(), stored).Entries[0]; e.Matches == nil || len(e.Warnings) != 1 {
			t.Errorf("the entry lacks the controller's review: %+v", e)
		}
		for _, want := range []string{"In effect on 1 of 3", "controller stale: it has another version", "controller unreachable: no tunnel"} {
			if !strings.Contains(out.String(), want) {
				t.Errorf("the output lacks %q:\n%s", want, &out)
			}
		}
	})
}
