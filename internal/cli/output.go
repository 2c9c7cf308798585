package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/yaml"
)

func outputFlag(cmd *cobra.Command, output *string, what string) {
	cmd.Flags().StringVarP(output, "output", "o", "", "output format: json"+what)
}

func checkOutput(output string) error {
	if output != "" && output != "json" {
		return fmt.Errorf("unsupported output format %q: use -o json, or omit -o for text", output)
	}
	return nil
}

func printJSON(w io.Writer, v any) error {
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	return enc.Encode(v)
}

// printJSONList prints YAML manifests as a List that kubectl can apply.
func printJSONList(w io.Writer, manifests string) error {
	list := struct {
		APIVersion string            `json:"apiVersion"`
		Kind       string            `json:"kind"`
		Items      []json.RawMessage `json:"items"`
	}{"v1", "List", []json.RawMessage{}}
	documents := yaml.NewYAMLToJSONDecoder(strings.NewReader(manifests))
	for {
		var item *json.RawMessage // nil for a document with only comments
		err := documents.Decode(&item)
		switch {
		case errors.Is(err, io.EOF):
			return printJSON(w, list)
		case err != nil:
			return fmt.Errorf("convert manifests to JSON: %w", err)
		case item != nil:
			list.Items = append(list.Items, *item)
		}
	}
}

// printWarnings prints the facts that a query could not read.
func printWarnings(stderr io.Writer, warnings []string) {
	for _, text := range warnings {
		fmt.Fprintln(stderr, "aetherctl: "+text)
	}
}
