package run_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"aether.io/aether/internal/process/run"
)

func TestMainPrintsTheErrorAndReturnsTheExitCode(t *testing.T) {
	stopBy := func(s os.Signal) func(context.Context) error {
		return func(ctx context.Context) error {
			self, err := os.FindProcess(os.Getpid())
			if err == nil {
				err = self.Signal(s)
			}
			if err == nil {
				<-ctx.Done()
			}
			return err
		}
	}
	for name, c := range map[string]struct {
		execute func(context.Context) error
		code    int
		printed string
	}{
		"SIGINT":        {stopBy(os.Interrupt), 0, ""},
		"SIGTERM":       {stopBy(syscall.SIGTERM), 0, ""},
		"usage error":   {func(context.Context) error { return errors.New("unknown flag") }, 64, "program: unknown flag\n"},
		"runtime error": {func(context.Context) error { return run.Failed(errors.New("port in use")) }, 1, "program: port in use\n"},
	} {
		t.Run(name, func(t *testing.T) {
			file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			stderr := os.Stderr
			os.Stderr = file
			code := run.Main("program", c.execute)
			os.Stderr = stderr
			printed, err := os.ReadFile(file.Name())
			if err != nil || code != c.code || string(printed) != c.printed {
				t.Errorf("Main returned %d and printed %q (%v), want %d and %q", code, printed, err, c.code, c.printed)
			}
		})
	}
}
