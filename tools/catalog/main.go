// Command catalog generates the list of examples, the table of Gateway API features and the tables for
// ingress-nginx. Run it from the repository root.
package main

import (
	"fmt"
	"os"

	"aether.io/aether/internal/routing"
	"aether.io/aether/test/component/features/example"
)

func main() {
	if err := write(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func write() error {
	all, err := example.ReadAll(folder)
	if err != nil {
		return err
	}
	for path, text := range files(all, routing.SupportedFeatures()) {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
