package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
)

const changelogFile = "CHANGELOG.md"

// checkReady returns every reason why the source tree cannot be released as this version.
func (r release) checkReady(ctx context.Context) error {
	if strings.Contains(r.version, "-dev") {
		return fmt.Errorf("%s is a development version: name the version to release, as in make release VERSION=1.2.3", r.version)
	}
	// The parser accepts a leading "v", which would end up in the image tags.
	if semantic, err := version.ParseSemantic(r.version); err != nil || semantic.String() != r.version {
		return fmt.Errorf("VERSION %q: want a semantic version without a leading v, such as 1.2.3 or 1.2.3-rc.1", r.version)
	}
	if err := errors.Join(r.checkCharts(), r.checkChangelog(), r.checkCommitted(ctx)); err != nil {
		return fmt.Errorf("the tree is not ready for VERSION=%s (see docs/contributing/releasing.md):\n%w", r.version, err)
	}
	return nil
}

func (r release) checkCharts() error {
	charts, err := r.charts()
	if err != nil {
		return err
	}
	var problems []error
	for _, c := range charts {
		if c.Version != r.version || c.AppVersion != r.version {
			problems = append(problems, fmt.Errorf("%s/Chart.yaml has version %s and appVersion %s: both must equal VERSION", c.dir, c.Version, c.AppVersion))
		}
	}
	return errors.Join(problems...)
}

func (r release) checkChangelog() error {
	text, err := os.ReadFile(filepath.Join(r.root, changelogFile))
	if err != nil {
		return err
	}
	heading := "## " + r.version
	for _, section := range regexp.MustCompile(`(?m)^## `).Split(string(text), -1)[1:] {
		title, body, _ := strings.Cut(section, "\n")
		if strings.TrimSpace(title) != r.version {
			continue
		}
		if strings.TrimSpace(body) == "" {
			return fmt.Errorf("%s has an empty section %q: describe the release", changelogFile, heading)
		}
		return nil
	}
	return fmt.Errorf("%s has no section %q: rename the section \"## Unreleased\"", changelogFile, heading)
}

// checkCommitted also rejects untracked files, because they can be compiled or packaged.
func (r release) checkCommitted(ctx context.Context) error {
	changes, err := r.git(ctx, "status", "--porcelain", "--untracked-files=normal")
	if err != nil {
		return fmt.Errorf("a release needs a Git checkout: %w", err)
	}
	if changes != "" {
		return fmt.Errorf("the working tree has uncommitted changes: commit or remove them\n%s", changes)
	}
	return nil
}

// git runs git in the source tree and returns its output without the last newline.
func (r release) git(ctx context.Context, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Stderr = r.root, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return strings.TrimSuffix(string(out), "\n"), nil
}
