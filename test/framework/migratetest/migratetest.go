// Package migratetest runs the converters of aetherctl migrate on manifests in a test.
package migratetest

import (
	"bytes"
	"sync"
	"testing"
	"time"

	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/test/framework/must"
)

// All tests share one reader, because compiling the CRDs is slow. The mutex guards its input.
var (
	mu     sync.Mutex
	stdin  bytes.Buffer
	reader = sync.OnceValue(func() *loader.Reader { return must.OrPanic(loader.New(&stdin)) })
)

// Config returns the command's default settings for files.
func Config(t testing.TB) migrate.Config {
	return migrate.Config{
		Analysis: analyze.Config{ControllerName: "config.aether.io/gateway-controller", ReleaseNamespace: "aether-system", Now: time.Now()},
		Load: func(text []byte) ([]analyze.Document, error) {
			mu.Lock()
			defer mu.Unlock()
			stdin.Write(text)
			return reader().Read(t.Context(), []string{loader.Stdin})
		},
	}
}

// Load reads manifests.
func Load(t testing.TB, manifests string) []analyze.Document {
	t.Helper()
	return must.Get(Config(t).Load([]byte(manifests)))(t)
}

// Run converts manifests.
func Run(t testing.TB, product foreign.Product, convert func(*migrate.Conversion), manifests string) migrate.Result {
	t.Helper()
	return must.Get(migrate.Convert(Config(t), Load(t, manifests), migrate.Converters{product: convert}))(t)
}
