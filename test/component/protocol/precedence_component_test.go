//go:build component

package protocol_test

import (
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
)

// namedManifests is like manifests but gives the objects an explicit name.
func namedManifests(name, host string, port int) string {
	return strings.ReplaceAll(manifests(host, port, ""), strings.ReplaceAll(host, ".", "-"), name)
}

// nextSecond waits for the next second, because creation timestamps have one-second resolution.
func nextSecond() {
	<-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second)))
}

func TestRouteTiesAreBrokenByAgeThenName(t *testing.T) {
	servers := map[string]int{}
	for _, name := range []string{"old", "young", "first", "second"} {
		s, err := echo.Start(t.Context(), echo.Config{Name: name})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.Close)
		servers[name] = s.Port
	}
	inBothModes(t, func(t *testing.T, w *rig) {
		expect := func(host, want string) {
			t.Helper()
			resp, body, err := w.roundTrip(t, "GET / HTTP/1.1\r\nHost: "+host+"\r\n\r\n")
			if err != nil || resp.Header.Get(echo.BackendHeader) != want {
				t.Errorf("%s: %v %s %v, want the answer of %s", host, resp, body, err, want)
			}
		}
		const age, name = "age.tie.example.com", "name.tie.example.com"
		w.apply(t, "z-tie.yaml", namedManifests("z-tie", age, servers["old"]))
		nextSecond()
		w.apply(t, "a-tie.yaml", namedManifests("a-tie", age, servers["young"]))
		expect(age, "old")
		// Routes in one file have the same creation time, so the name decides.
		w.apply(t, "tie.yaml", namedManifests("y-tie", name, servers["second"])+"---\n"+namedManifests("b-tie", name, servers["first"]))
		expect(name, "first")
		w.apply(t, "z-tie.yaml", namedManifests("z-tie", "elsewhere.tie.example.com", servers["old"]))
		expect(age, "young")
		w.apply(t, "z-tie.yaml", namedManifests("z-tie", age, servers["old"])) // an edit preserves the creation time
		expect(age, "old")
	})
}
