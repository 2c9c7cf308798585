package load

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"k8s.io/client-go/rest"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
)

func TestSettingsShowWhetherTheMeshIsEnabled(t *testing.T) {
	const controller = `{"metadata":{"creationTimestamp":"2026-01-0%dT00:00:00Z"},"spec":{"containers":[{"args":[%s]}]}}`
	with, without := `"--mesh-enabled"`, `"--mesh-enabled=false"`
	for name, c := range map[string]struct {
		pods []string
		want analyze.MeshState
	}{
		"enabled":                {[]string{fmt.Sprintf(controller, 1, with)}, analyze.MeshEnabled},
		"default":                {[]string{fmt.Sprintf(controller, 1, "")}, analyze.MeshDisabled},
		"the newest pod decides": {[]string{fmt.Sprintf(controller, 2, without), fmt.Sprintf(controller, 1, with)}, analyze.MeshDisabled},
		"no controller":          {nil, analyze.MeshUnknown},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"kind":"PodList","apiVersion":"v1","items":[%s]}`, strings.Join(c.pods, ","))
		}))
		t.Cleanup(server.Close)
		installation, err := remote.New(remote.Config{Client: &rest.Config{Host: server.URL}})
		if err != nil {
			t.Fatal(err)
		}
		in := Input{cluster: installation}
		in.readSettings(t.Context())
		if got := in.Config.Mesh; got != c.want || (len(in.Warnings) > 0) != (got == analyze.MeshUnknown) {
			t.Errorf("%s: got %d with warning %q, want %d", name, got, in.Warnings, c.want)
		}
	}
}
