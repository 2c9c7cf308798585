package route

import "testing"

// A change to the encoding of a plain route must also change the shortcut for its footprint.
func TestFootprintOfPlainRoutesMatchesTheirEncoding(t *testing.T) {
	for _, kind := range []PathKind{PathPrefix, PathExact, PathRegex} {
		for _, path := range []string{"/", "/api", "/api/", "/a.b/c", "/caf%C3%A9", "/a%20b"} {
			for _, backend := range []Backend{{Cluster: "shop/cart/80", Weight: 1}, {Cluster: "a/b/8080/h2", Weight: 7}, {Cluster: "shop/cart/80"}, {Weight: 1}} {
				r := Route{Name: "shop/cart/0/0", Path: PathMatch{Kind: kind, Value: path}, Backends: []Backend{backend}}
				if got, want := r.Footprint(), r.encodedFootprint(); got != want || want == 0 {
					t.Errorf("path %+v and backend %+v: footprint is %d, but %d by the encoding", r.Path, backend, got, want)
				}
			}
		}
	}
	for name, r := range goldens() {
		if got, want := r.Footprint(), r.encodedFootprint(); got != want {
			t.Errorf("%s: footprint is %d, but %d by the encoding", name, got, want)
		}
	}
}
