package telemetry

import (
	"context"
	"log/slog"

	"go.opentelemetry.io/contrib/bridges/otelslog"

	"aether.io/aether/internal/process/logkey"
)

// LogHandler returns a handler that writes to local and, if log export is on, also exports records at
// or above level. A record logged with a span's context carries its trace and span IDs.
func (t *Telemetry) LogHandler(local slog.Handler, level slog.Leveler) slog.Handler {
	if t.logs == nil {
		return local
	}
	return slog.NewMultiHandler(local, t.exportHandler(level))
}

// logExitError exports the error that ends the process. It skips the local log, because main prints the
// error to standard error.
func (t *Telemetry) logExitError(ctx context.Context, why error) {
	if t.logs != nil {
		slog.New(t.exportHandler(slog.LevelError)).ErrorContext(ctx, "process is exiting with an error", logkey.Error, why)
	}
}

func (t *Telemetry) exportHandler(level slog.Leveler) slog.Handler {
	return levelFilter{otelslog.NewHandler(t.c.Service, otelslog.WithLoggerProvider(t.logs), otelslog.WithVersion(t.c.Version)), level}
}

// levelFilter drops records below a minimum level.
type levelFilter struct {
	slog.Handler
	level slog.Leveler
}

// Enabled implements slog.Handler.
func (h levelFilter) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= h.level.Level() && h.Handler.Enabled(ctx, l)
}

// WithAttrs implements slog.Handler.
func (h levelFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return levelFilter{h.Handler.WithAttrs(attrs), h.level}
}

// WithGroup implements slog.Handler.
func (h levelFilter) WithGroup(name string) slog.Handler {
	return levelFilter{h.Handler.WithGroup(name), h.level}
}
