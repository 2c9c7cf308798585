package build

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
)

const (
	keycloakVersion = "26.7.3"
	keycloakSHA256  = "77657f30b7e90d70f727712ce1c967f430fd6a5e9f458d32d8c6df0635345f47"

	condaOAuth2Proxy condaPackages = "oauth2-proxy=7.15.1"
)

// OAuth2Proxy returns the path of oauth2-proxy. The first call installs it into the cache, which needs micromamba.
func OAuth2Proxy(ctx context.Context, cache string, out io.Writer) (string, error) {
	if err := condaOAuth2Proxy.install(ctx, cache, out); err != nil {
		return "", err
	}
	return condaOAuth2Proxy.find(cache, "oauth2-proxy")
}

// Keycloak unpacks Keycloak into dir, where it also keeps its data. The first call gets it from Maven Central,
// which needs mvn.
func Keycloak(ctx context.Context, cache, dir string) error {
	store := filepath.Join(cache, "keycloak", keycloakVersion)
	archive := filepath.Join(store, "keycloak-quarkus-dist-"+keycloakVersion+".tar.gz")
	err := populate(store, func() error {
		get := exec.CommandContext(ctx, "mvn", "--batch-mode", "--quiet", "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy",
			"-Dartifact=org.keycloak:keycloak-quarkus-dist:"+keycloakVersion+":tar.gz", "-DoutputDirectory="+store)
		get.Dir = dir
		if text, err := get.CombinedOutput(); err != nil {
			return fmt.Errorf("get Keycloak %s: %w\n%s", keycloakVersion, err, text)
		}
		data, err := os.ReadFile(archive)
		if sum := fmt.Sprintf("%x", sha256.Sum256(data)); err == nil && sum != keycloakSHA256 {
			return fmt.Errorf("%s has the SHA-256 sum %s, want %s", archive, sum, keycloakSHA256)
		}
		return err
	})
	if err != nil {
		return err
	}
	if text, err := exec.CommandContext(ctx, "tar", "--extract", "--strip-components=1", "--file", archive, "--directory", dir).CombinedOutput(); err != nil {
		return fmt.Errorf("unpack %s: %w\n%s", archive, err, text)
	}
	return nil
}
