package deny_test

import (
	"crypto/x509"
	"maps"
	"math/big"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
)

const (
	proxyID      = "spiffe://td/ns/aether-system/sa/coxswain-shared-proxy"
	agentID      = "spiffe://td/ns/aether-system/sa/aether-agent"
	controllerID = "spiffe://td/ns/aether-system/sa/aether-controller"
	cartID       = "spiffe://td/ns/shop/sa/cart"
	uid1         = "0b8a6d0e-1111-4f6e-9c55-3f2f7c1d9a01"
	uid2         = "0b8a6d0e-2222-4f6e-9c55-3f2f7c1d9a01"
	uid3         = "0b8a6d0e-3333-4f6e-9c55-3f2f7c1d9a01"
	serial       = "00a1b2c3d4e5f60718293a4b5c6d7e8f"
)

var release = deny.Release{Namespace: "aether-system", TrustDomain: "td"}

func target(t *testing.T, text string) deny.Target {
	t.Helper()
	parsed, err := deny.ParseTarget(text)
	if err != nil {
		t.Fatal(err)
	}
	return parsed
}

func TestParseTarget(t *testing.T) {
	number, _ := new(big.Int).SetString(serial, 16)
	issued := deny.Target{Kind: deny.Serial, Value: svid.Serial(&x509.Certificate{SerialNumber: number})}
	for text, want := range map[string]deny.Target{
		cartID:                {Kind: deny.SPIFFEID, Value: cartID},
		strings.ToUpper(uid1): {Kind: deny.PodUID, Value: uid1},
		serial:                issued,
		"00" + serial:         issued,
		"A1:B2:C3:D4:E5:F6:07:18:29:3A:4B:5C:6D:7E:8F": issued,
		"":                         {},
		"cart":                     {},
		serial[:12]:                {}, // tables abbreviate serial numbers
		"spiffe://td":              {},
		"spiffe://td/ns/shop":      {},
		"spiffe://td/ns/shop/sa/*": {},
		cartID + " stolen":         {},
	} {
		if got, err := deny.ParseTarget(text); got != want || (err == nil) != (want != deny.Target{}) {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestMatchSurvivesTheWire(t *testing.T) {
	m := deny.NewList(target(t, cartID), target(t, uid2), target(t, uid1), target(t, serial)).Proto()
	if diff := cmp.Diff([]string{uid1, uid2}, m.GetPodUids()); diff != "" {
		t.Errorf("the message is not sorted: %s", diff)
	}
	m.SpiffeIds = append([]string{"malformed"}, m.GetSpiffeIds()...)
	list, err := deny.FromProto(m)
	if err == nil || !strings.Contains(err.Error(), `"malformed"`) {
		t.Errorf("the error does not name the invalid value: %v", err)
	}
	for client, want := range map[deny.Client]deny.Kind{
		{}:                                  "",
		{Identity: cartID + "2"}:            "",
		{Identity: proxyID, PodUID: uid3}:   "",
		{Identity: cartID, PodUID: uid1}:    deny.SPIFFEID,
		{Identity: proxyID, PodUID: uid1}:   deny.PodUID,
		{Identity: proxyID, Serial: serial}: deny.Serial,
	} {
		if got, denied := list.Match(client); got.Kind != want || denied != (want != "") {
			t.Errorf("%+v: matched %v, want %q", client, got, want)
		}
	}
}

func TestInvalidEntriesDoNotLiftOthers(t *testing.T) {
	doc := release.Parse(&corev1.ConfigMap{
		Data: map[string]string{
			"controller": controllerID,
			"incident":   "# ticket 7\r\n" + uid1 + " # stolen\x1b[2J key\r\nspiffe://td/cart\n\n  " + cartID + "\n",
			serial:       "",
		},
		BinaryData: map[string][]byte{"binary": {0xff}},
	})
	want := []deny.Entry{{Name: "incident", Target: target(t, uid1), Reason: "stolen [2J key"}, {Name: "incident", Target: target(t, cartID)}}
	if diff := cmp.Diff(want, doc.Entries); diff != "" {
		t.Errorf("entries: %s", diff)
	}
	wantInvalid := [][2]string{{serial, "not in the key"}, {"binary", "binaryData"}, {"controller", "cannot be denied"}, {"incident", `"spiffe://td/cart"`}}
	if len(doc.Invalid) != len(wantInvalid) {
		t.Fatalf("invalid entries: %+v", doc.Invalid)
	}
	for i, want := range wantInvalid {
		if got := doc.Invalid[i]; got.Name != want[0] || !strings.Contains(got.Message, want[1]) {
			t.Errorf("got %+v, want %q", got, want)
		}
	}
}

func TestEditsKeepOtherLines(t *testing.T) {
	original := map[string]string{"mine": "# ticket 7\n" + strings.ToUpper(uid1) + "\nmalformed\n", "notes": "# empty\n"}
	data := maps.Clone(original)
	long := "spiffe://td/ns/shop/sa/" + strings.Repeat("a", 252)
	added := []deny.Target{target(t, long+"1"), target(t, long+"2"), target(t, serial)}
	for _, one := range added {
		if !deny.Add(data, one, "two\n"+uid2) {
			t.Errorf("%s was not added", one)
		}
	}
	if deny.Add(data, target(t, uid1), "") {
		t.Error("a target was added twice")
	}
	for key := range data {
		if msgs := validation.IsConfigMapKey(key); len(msgs) > 0 {
			t.Errorf("key %s: %v", key, msgs)
		}
	}
	if list := release.Parse(&corev1.ConfigMap{Data: data}).List(); list.Len() != 4 || list.Has(target(t, uid2)) {
		t.Errorf("unexpected list: %v", data)
	}
	for _, one := range added {
		if !deny.Remove(data, one) || deny.Remove(data, one) {
			t.Errorf("%s was not removed exactly once", one)
		}
	}
	deny.Remove(data, target(t, uid1))
	original["mine"] = "# ticket 7\nmalformed\n"
	if diff := cmp.Diff(original, data); diff != "" {
		t.Error(diff)
	}
}

func TestReviewWarnings(t *testing.T) {
	known := []deny.Known{
		{Name: "proxy-2", Client: deny.Client{Identity: proxyID, PodUID: uid2}},
		{Name: "proxy-1", Client: deny.Client{Identity: proxyID, PodUID: uid1}},
		{Name: "agent-1", Client: deny.Client{Identity: agentID, Serial: serial}},
		{Name: "cart-1", Client: deny.Client{Identity: cartID, PodUID: uid3}, Workload: true},
	}
	for name, c := range map[string]struct{ value, pods, warning string }{
		"one of two proxies":   {uid1, "proxy-1", ""},
		"both proxies":         {uid1 + "\n" + uid2, "proxy-1", "denies all shared proxies"},
		"the proxies' account": {proxyID, "proxy-1 proxy-2", "denies all shared proxies"},
		"the agents' account":  {agentID, "agent-1", "denies all agents"},
		"an agent's SVID":      {serial, "agent-1", ""},
		"another trust domain": {strings.Replace(proxyID, "//td", "//other", 1), "", "its trust domain is other, but this installation uses td"},
		"an unknown account":   {cartID + "2", "", "matches no known client"},
		"an unknown serial":    {"1" + serial, "", "of no known client"},
		"a workload's account": {cartID, "cart-1", "stays valid in the mesh until it expires"},
		"a workload's pod":     {uid3, "cart-1", "share it"},
	} {
		t.Run(name, func(t *testing.T) {
			parsed := release.Parse(&corev1.ConfigMap{Data: map[string]string{"e": c.value}})
			e := release.Review(parsed, known).Entries[0]
			warnings := strings.Join(e.Warnings, "\n")
			if strings.Join(e.Matches.Pods, " ") != c.pods || !strings.Contains(warnings, c.warning) || (warnings == "") != (c.warning == "") {
				t.Errorf("matches %+v with warnings %q, want %q with %q", e.Matches, warnings, c.pods, c.warning)
			}
			if parsed.Entries[0].Matches != nil {
				t.Error("Review modified its argument")
			}
		})
	}
}

func FuzzParse(f *testing.F) {
	f.Add(cartID + " # reason\n" + uid1 + "\n" + serial + "\n" + controllerID)
	f.Fuzz(func(t *testing.T, value string) {
		data := map[string]string{"a": value, "b": uid2}
		doc := release.Parse(&corev1.ConfigMap{Data: data})
		if list := doc.List(); !list.Has(target(t, uid2)) || list.Has(target(t, controllerID)) {
			t.Errorf("%q changed the effect of other entries", value)
		}
		for _, e := range doc.Entries {
			if target(t, e.Value) != e.Target {
				t.Errorf("%s is not canonical", e.Target)
			}
		}
	})
}
