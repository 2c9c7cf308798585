package build

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestRevisionReportsMissingHistory(t *testing.T) {
	t.Setenv("AETHER_CACHE", t.TempDir())
	if _, err := Revision(t.Context(), t.TempDir(), LatestRelease().Version, io.Discard); !errors.Is(err, ErrNoRevision) {
		t.Errorf("got %v, want ErrNoRevision", err)
	}
}

func TestPopulateCachesOnlySuccess(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "entry")
	interrupted := errors.New("interrupted")
	fail := func() error { return errors.Join(os.Mkdir(dir, 0o755), interrupted) }
	if err := populate(dir, fail); !errors.Is(err, interrupted) || populated(dir) {
		t.Fatalf("failed attempt: error %v, populated %t", err, populated(dir))
	}
	if err := populate(dir, func() error { return os.Mkdir(dir, 0o755) }); err != nil {
		t.Fatalf("second attempt: %v", err)
	}
	if err := populate(dir, fail); err != nil {
		t.Errorf("the directory was created again after a success: %v", err)
	}
}
