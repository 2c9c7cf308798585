package ownership

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// at returns the entry of a Lease created at the given second.
func at(second int, namespace, class string, namespaces ...string) entry {
	e := entry{
		Namespace: namespace, Release: "aether", Since: time.Unix(int64(second), 0),
		Watches: Watches{Class: class, Namespaces: namespaces}, Name: Watches{Class: class, Namespaces: namespaces}.name(),
	}
	return e
}

func (e entry) holding() entry {
	e.Holds = true
	return e
}

func TestPrecedence(t *testing.T) {
	for name, c := range map[string]struct {
		others []entry // further Leases; the release under test is in namespace "b"
		own    entry
		want   map[string]string // contested items, by namespace of the winning release
	}{
		"no other release": {own: at(1, "b", "coxswain"), want: map[string]string{}},
		"two releases without an overlap": {
			others: []entry{at(0, "a", "one", "a", "x").holding()}, own: at(1, "b", "two", "b", "y"), want: map[string]string{},
		},
		"the older of two cluster-wide releases": {
			others: []entry{at(0, "a", "one").holding()}, own: at(1, "b", "two"), want: map[string]string{"a": "all namespaces"},
		},
		"a cluster-wide release and a namespaced release": {
			others: []entry{at(0, "a", "one").holding()}, own: at(1, "b", "two", "b", "y"),
			want: map[string]string{"a": "namespace b, namespace y"},
		},
		"a namespaced release and a cluster-wide release": {
			others: []entry{at(0, "a", "one", "a", "x").holding()}, own: at(1, "b", "two"),
			want: map[string]string{"a": "namespace a, namespace x"},
		},
		"a namespace in common": {
			others: []entry{at(0, "a", "one", "a", "x").holding()}, own: at(1, "b", "two", "b", "x"),
			want: map[string]string{"a": "namespace x"},
		},
		"the other release's namespace": {
			others: []entry{at(0, "a", "one", "a").holding()}, own: at(1, "b", "two", "a", "b"),
			want: map[string]string{"a": "namespace a"},
		},
		"a class in common": {
			others: []entry{at(0, "a", "one", "a").holding()}, own: at(1, "b", "one", "b"),
			want: map[string]string{"a": "GatewayClass one"},
		},
		"two others": {
			others: []entry{at(0, "a", "one", "a", "x").holding(), at(0, "c", "three", "c", "y").holding()}, own: at(1, "b", "two", "b", "x", "y"),
			want: map[string]string{"a": "namespace x", "c": "namespace y"},
		},
		"a newer active release yields to an active one":   {others: []entry{at(2, "a", "one").holding()}, own: at(1, "b", "two").holding(), want: map[string]string{}},
		"a newer waiting release yields to a waiting one":  {others: []entry{at(2, "a", "one")}, own: at(1, "b", "two"), want: map[string]string{}},
		"the older of two waiting releases wins":           {others: []entry{at(0, "a", "one")}, own: at(1, "b", "two"), want: map[string]string{"a": "all namespaces"}},
		"same age, the other namespace sorts first":        {others: []entry{at(1, "a", "one")}, own: at(1, "b", "two"), want: map[string]string{"a": "all namespaces"}},
		"same age, the other namespace sorts last":         {others: []entry{at(1, "c", "one")}, own: at(1, "b", "two"), want: map[string]string{}},
		"an older waiting release yields to an active one": {others: []entry{at(0, "a", "one")}, own: at(1, "b", "two").holding(), want: map[string]string{}},
		"a newer active release beats a waiting one":       {others: []entry{at(2, "a", "one").holding()}, own: at(1, "b", "two"), want: map[string]string{"a": "all namespaces"}},
		"an upgrade cannot take another release's namespace": {
			others: []entry{at(5, "a", "one", "a", "x").holding(), at(1, "b", "two", "b", "y").holding()}, own: at(9, "b", "two", "b", "x", "y"),
			want: map[string]string{"a": "namespace x"},
		},
		"an upgrade keeps a namespace that it already owns": {
			others: []entry{at(5, "a", "one", "a", "y"), at(1, "b", "two", "b", "x", "y").holding()}, own: at(9, "b", "two", "b", "y"),
			want: map[string]string{},
		},
		"an upgrade from all namespaces to some": {
			others: []entry{at(5, "a", "one", "a", "y"), at(1, "b", "two").holding()}, own: at(9, "b", "two", "b", "y"),
			want: map[string]string{},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := map[string]string{}
			for _, r := range winners(append(c.others, c.own), "b", c.own.Watches) {
				got[r.Namespace] = names(r.items)
			}
			if diff := cmp.Diff(c.want, got); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
		})
	}
}

func TestExactlyOneOfTwoOverlappingReleasesYields(t *testing.T) {
	sets := []Watches{{Class: "one"}, {Class: "two"}, {Class: "one", Namespaces: []string{"a", "x"}}, {Class: "two", Namespaces: []string{"b", "x", "y"}}, {Class: "one", Namespaces: []string{"b"}}}
	for _, first := range sets {
		for _, second := range sets {
			for since := range 3 {
				for _, holds := range []bool{false, true} {
					a := entry{Namespace: "a", Release: "aether", Name: first.name(), Watches: first, Holds: holds, Since: time.Unix(1, 0)}
					b := entry{Namespace: "b", Release: "aether", Name: second.name(), Watches: second, Holds: holds, Since: time.Unix(int64(since), 0)}
					all := []entry{a, b}
					waits := 0
					for _, e := range all {
						waits += min(len(winners(all, e.Namespace, e.Watches)), 1)
					}
					if want := min(len(common(first, second)), 1); waits != want {
						t.Errorf("%v and %v, since 1 and %d: %d wait, want %d", first, second, since, waits, want)
					}
				}
			}
		}
	}
}

func TestWatchesRoundTrip(t *testing.T) {
	for name, c := range map[string]struct {
		text string
		want Watches
		fail bool
	}{
		"all":                     {text: `{"gatewayClass":"coxswain"}`, want: Watches{Class: "coxswain"}},
		"some":                    {text: `{"gatewayClass":"c","namespaces":["a","b"]}`, want: Watches{Class: "c", Namespaces: []string{"a", "b"}}},
		"in another order":        {text: `{"gatewayClass":"c","namespaces":["b","a","b"]}`, want: Watches{Class: "c", Namespaces: []string{"a", "b"}}},
		"unknown field":           {text: `{"gatewayClass":"c","selector":{}}`, want: Watches{Class: "c"}},
		"nothing":                 {text: ``, fail: true},
		"not JSON":                {text: `coxswain`, fail: true},
		"class of the wrong type": {text: `{"gatewayClass":1}`, fail: true},
	} {
		got, err := parse(c.text)
		if (err != nil) != c.fail {
			t.Errorf("%s: %v", name, err)
		}
		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s: -want +got:\n%s", name, diff)
		}
		if again, err := parse(c.want.encode()); err != nil || !cmp.Equal(again, c.want) {
			t.Errorf("%s: %v became %v, %v", name, c.want, again, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"gatewayClass":"c","namespaces":["b","a"]}`)
	f.Fuzz(func(t *testing.T, text string) {
		w, err := parse(text)
		if err != nil {
			return
		}
		if again, err := parse(w.encode()); err != nil || again.encode() != w.encode() {
			t.Errorf("%q: %s became %s, %v", text, w.encode(), again.encode(), err)
		}
	})
}
