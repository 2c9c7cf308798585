//go:build cluster

package etcd

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// keysOf020 returns the keys and values that version 0.2.0 writes for a cluster west, which exports shop/cart
// with one pod. The manifest's version is a time, so the value ends before it.
func keysOf020(uid string) map[string]string {
	return map[string]string{
		"/aether/v1/clusters/west/owner":     uid,
		"/aether/v1/clusters/west/publisher": "registrar",
		manifestOf020:                        "\x0a" + string(rune(len(uid))) + uid + "\x10",
		"/aether/v1/clusters/west/services/shop/cart": "\x0a\x3c" + "\x08\x50" + "\x12\x0810.2.0.1" + "\x18\x90\x3f" +
			"\x22\x0cpod-10.2.0.1" + "\x2a\x1bspiffe://td/ns/shop/sa/cart" + "\x30\x01",
	}
}

const manifestOf020 = "/aether/v1/clusters/west/manifest"

// Clusters that share an etcd are upgraded one at a time, so every version must read and write the same keys.
func TestKeysAreThoseOfVersion020(t *testing.T) {
	t.Run("read", func(t *testing.T) {
		r := newRig(t)
		keys := keysOf020("uid")
		keys[manifestOf020] += "\x01"
		for _, key := range slices.Backward(slices.Sorted(maps.Keys(keys))) { // the manifest last
			r.do(clientv3.OpPut(key, keys[key]))
		}
		r.start("east", newAPI(t)).await("[west/10.2.0.1]")
	})
	t.Run("write", func(t *testing.T) {
		r := newRig(t)
		_, west := r.pair()
		want, got := keysOf020(west.api.url), map[string]string{}
		for _, kv := range r.do(clientv3.OpGet("/aether/v1/clusters/west/", clientv3.WithPrefix())).Get().Kvs {
			got[string(kv.Key)] = string(kv.Value)
		}
		if strings.HasPrefix(got[manifestOf020], want[manifestOf020]) {
			got[manifestOf020] = want[manifestOf020]
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("keys (-0.2.0 +this tree):\n%s", diff)
		}
	})
}
