//go:build component

package build

import (
	"bytes"
	"debug/elf"
	"errors"
	"testing"
)

// Images contain only the binary, so it must not need a dynamic loader.
func TestCgoProgramIsStatic(t *testing.T) {
	p := module(t, "package main\n\n// #include <stdlib.h>\nimport \"C\"\n\nfunc main() { println(int(C.abs(-4))) }\n")
	cache := t.TempDir()
	p.C = true
	path, err := p.Make(t.Context(), cache, &bytes.Buffer{})
	if err != nil {
		t.Fatal(err)
	}
	f, err := elf.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	for _, prog := range f.Progs {
		if prog.Type == elf.PT_INTERP {
			t.Error("the binary needs a dynamic loader")
		}
	}
	p.C = false
	if _, err := p.Find(cache); !errors.Is(err, ErrNotBuilt) {
		t.Errorf("without C: %v", err)
	}
}
