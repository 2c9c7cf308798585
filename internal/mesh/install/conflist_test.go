package install

import (
	"bytes"
	"testing"

	"github.com/containernetworking/cni/libcni"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/test/framework/must"
)

// FuzzConflist checks edits against libcni, which the runtimes use to read the result.
func FuzzConflist(f *testing.F) {
	for _, seed := range []string{
		primaryList, primaryConf, `null`, `[]`,
		`{"name":"n","plugins":[{"type":"a"}],"plugins":[ {"type":"b"} ,{"type":"c","plugins":[]} ] }`,
		`{"name":"n","plugins":[{"type":"aether-cni"} , {"type":"a"},{"type":"aether-cni","socket":1}]}`,
		`{"name":"n","plugins":[{"type":"aether-cni"}]}`,
		`{"name":"n","plugins":[null]}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		original, loadErr := libcni.NetworkConfFromBytes(text)
		list, err := parseConflist(text)
		if err != nil {
			return
		}
		added, err := list.with(entry)
		if err != nil || loadErr != nil {
			return
		}
		loaded, err := libcni.NetworkConfFromBytes(added)
		if err != nil {
			t.Fatalf("libcni rejects %s: %v", added, err)
		}
		before, after := countOthers(original), countOthers(loaded)
		if after != before || len(loaded.Plugins) != after+1 || loaded.Plugins[0].Network.Type == cni.Type {
			t.Fatalf("%s became %s, want the same plugins and one entry after the first", text, added)
		}

		edited, err := parseConflist(added)
		must.NoError(t, err)
		if again, err := edited.with(entry); err != nil || !bytes.Equal(again, added) {
			t.Fatalf("a second edit changed %s to %s, %v", added, again, err)
		}
		removed, err := edited.without()
		must.NoError(t, err)
		if before == len(original.Plugins) && !bytes.Equal(removed.text, text) {
			t.Fatalf("removal returned %s, want %s", removed.text, text)
		}
	})
}

func countOthers(list *libcni.NetworkConfigList) (n int) {
	for _, p := range list.Plugins {
		if p.Network.Type != cni.Type {
			n++
		}
	}
	return n
}
