package analyze_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

const repository = "../../.."

var (
	fencedBlock  = regexp.MustCompile("(?ms)^```(\\w*)\n(.*?)^```$") //nolint:gocritic // in multi-line mode, ^ also matches after a newline
	fileComment  = regexp.MustCompile(`^# (\S+\.yaml)\n`)
	fileFlag     = regexp.MustCompile(` (?:-f|--values) (\S+)`)
	createSecret = regexp.MustCompile(`^kubectl create secret \w+ (\S+)`)
	patchGateway = regexp.MustCompile(`^kubectl patch gateway (\S+) --type=merge --patch +'(.*)'$`)
)

// The test follows each task guide from the Kubernetes quick start. After every step, the objects that
// the reader has applied must be valid, and may refer only to objects that the reader has created.
func TestGuideManifestsHaveNoFindings(t *testing.T) {
	// The last guide of each list needs the ones before it.
	for _, guides := range [][]string{
		{"https", "cert-manager"}, {"https", "login"}, {"external-dns"}, {"canary"}, {"rate-limit"}, {"rewrites"}, {"grpc-and-tcp"},
	} {
		t.Run(strings.Join(guides, ","), func(t *testing.T) {
			w := walkthrough{t: t, unused: map[string]string{}, applied: map[object.Key]analyze.Document{}, secrets: map[string]bool{}}
			w.apply("examples/kubernetes")
			for _, guide := range guides {
				w.follow(filepath.Join(repository, "docs/guides", guide+".md"))
			}
		})
	}
}

// walkthrough is the state of a reader's directory and cluster.
type walkthrough struct {
	t       *testing.T
	unused  map[string]string // YAML blocks that no command has used yet, by file name
	applied map[object.Key]analyze.Document
	secrets map[string]bool // names from "kubectl create secret"
}

func (w *walkthrough) follow(page string) {
	text, err := os.ReadFile(page)
	if err != nil {
		w.t.Fatal(err)
	}
	files := 0
	for _, block := range fencedBlock.FindAllStringSubmatch(string(text), -1) {
		language, body := block[1], block[2]
		if language != "yaml" {
			for command := range strings.SplitSeq(strings.ReplaceAll(body, "\\\n", ""), "\n") {
				w.run(strings.TrimPrefix(command, "$ "))
			}
			w.check(body)
			continue
		}
		name := fileComment.FindStringSubmatch(body)
		if name == nil {
			w.t.Fatalf("%s: a YAML block must start with a comment that names its file:\n%s", page, body)
		}
		w.unused[name[1]] = body
		files++
	}
	if files == 0 {
		w.t.Errorf("%s has no YAML block", page)
	}
	for name := range w.unused {
		w.t.Errorf("%s: no command uses %s", page, name)
	}
}

// run simulates the commands that create or change objects.
func (w *walkthrough) run(command string) {
	if strings.HasPrefix(command, "kubectl apply ") || strings.HasPrefix(command, "helm ") {
		for _, file := range fileFlag.FindAllStringSubmatch(command, -1) {
			w.apply(file[1])
		}
	}
	if m := createSecret.FindStringSubmatch(command); m != nil {
		w.secrets[m[1]] = true
	}
	if m := patchGateway.FindStringSubmatch(command); m != nil {
		gateway := w.applied[object.Key{Kind: object.Gateway, Namespace: "default", Name: m[1]}].Object
		patch := json.NewDecoder(strings.NewReader(m[2]))
		patch.DisallowUnknownFields()
		if err := patch.Decode(gateway); err != nil {
			w.t.Fatalf("%s: %v", command, err)
		}
	}
}

// apply reads a YAML block of the guide, or else a path in the repository.
func (w *walkthrough) apply(name string) {
	path := filepath.Join(repository, name)
	if body, ok := w.unused[name]; ok {
		delete(w.unused, name)
		path = filepath.Join(w.t.TempDir(), name)
		if err := os.WriteFile(path, []byte(body), 0o600); err != nil {
			w.t.Fatal(err)
		}
	}
	r, err := reader()
	if err != nil {
		w.t.Fatal(err)
	}
	documents, err := r.Read(w.t.Context(), []string{path})
	if err != nil {
		w.t.Fatal(err)
	}
	for _, d := range documents {
		for _, p := range d.Problems {
			if !p.Ignored {
				w.t.Errorf("%s: %s %s: %s", name, d.Key, p.Path, p.Message)
			}
		}
		if d.Object != nil {
			w.applied[d.Key] = d
		}
	}
}

// check analyzes the applied objects after the commands in step.
func (w *walkthrough) check(step string) {
	result, err := analyze.Translate(config(code.Anywhere), slices.Collect(maps.Values(w.applied)))
	if err != nil {
		w.t.Fatal(err)
	}
	for _, f := range result.Findings {
		if f.Severity != code.Info {
			w.t.Errorf("%s %s %s: %s, after:\n%s", f.Code, f.Object, f.Path, f.Message, step)
		}
	}
	for key := range result.Stubs {
		switch {
		case key.Kind == object.GatewayClass && key.Name == analyze.DefaultClass:
		case key.Kind == object.EndpointSlice:
		case key.Kind == object.Secret && w.secrets[key.Name]:
		default:
			w.t.Errorf("%s does not exist, after:\n%s", key, step)
		}
	}
}
