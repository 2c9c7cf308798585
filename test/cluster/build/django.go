package build

import (
	"context"
	"io"
)

const condaDjango condaPackages = "django=5.2 gunicorn=23 python=3.12"

// DjangoPython returns the path of a Python that has Django and gunicorn. The first call installs it into the cache,
// which needs micromamba.
func DjangoPython(ctx context.Context, cache string, out io.Writer) (string, error) {
	err := condaDjango.install(ctx, cache, out)
	if err != nil {
		return "", err
	}
	return condaDjango.find(cache, "python3")
}
