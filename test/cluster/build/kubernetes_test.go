package build

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestSourceBuildRunsProgramsByName(t *testing.T) {
	t.Setenv("AETHER_KUBERNETES", "source")
	root, cache := t.TempDir(), t.TempDir()
	stub := module(t, "package main\n\nimport \"os\"\n\nfunc main() { print(os.Args[0]) }\n")
	if err := os.CopyFS(kubernetesSource(root).Dir, os.DirFS(stub.Dir)); err != nil {
		t.Fatal(err)
	}
	if _, err := FindKubernetes(root, cache); !errors.Is(err, ErrNotBuilt) {
		t.Fatalf("before the build: got %v, want ErrNotBuilt", err)
	}
	k, err := MakeKubernetes(t.Context(), root, cache, io.Discard)
	if err != nil || k.Version != kubernetesVersion {
		t.Fatalf("got %+v, %v, want version %s", k, err, kubernetesVersion)
	}
	for want, path := range map[string]string{"etcd": k.Etcd, "kubelet": k.Path("kubelet")} {
		if out, err := exec.Command(path).CombinedOutput(); err != nil || filepath.Base(string(out)) != want {
			t.Errorf("%s ran as %q: %v", want, out, err)
		}
	}
}

func TestSourceBuildIsUsedWithoutMicromamba(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if condaKubernetes.enabled() {
		t.Error("conda-forge packages are enabled without micromamba")
	}
}
