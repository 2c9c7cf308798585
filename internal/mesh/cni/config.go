// Package cni implements the chained CNI plugin aether-cni and both ends of its protocol with the
// agent. The plugin holds the start of a pod in a managed namespace until the agent has enrolled it.
// It has no credentials and writes no rules.
//
// The container runtime runs the plugin for every pod, so this package imports no Kubernetes, gRPC or
// Envoy packages.
package cni

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"path"
	"strings"

	"github.com/containernetworking/cni/pkg/types"

	"aether.io/aether/internal/mesh/sandbox"
)

// Type is the plugin's type in a network configuration, and the name of its binary.
const Type = "aether-cni"

// DropInType is the plugin's type in a drop-in file, and the name of a second copy of its binary. The cleanup
// of a release without drop-in files deletes the first copy, but leaves the file. See ADR 0048.
const DropInType = Type + "-dropin"

// DefaultSocket is the agent's socket on a node.
const DefaultSocket = "/var/run/aether/cni.sock"

// Entry is the plugin's entry in a network configuration list, and its only configuration. The paths
// are the node's.
type Entry struct {
	Type string `json:"type"`
	// Release identifies the Aether release that owns the entry, for example by its namespace.
	Release     string `json:"release"`
	Socket      string `json:"socket"`
	RegistryDir string `json:"registryDir"`
}

// Validate returns an error that names the first missing or invalid field.
func (e Entry) Validate() error {
	switch {
	case e.Type != Type && e.Type != DropInType:
		return fmt.Errorf("type is %q instead of %q", e.Type, Type)
	case e.Release == "":
		return errors.New("release is empty")
	case !path.IsAbs(e.Socket):
		return fmt.Errorf("socket %q is not an absolute path", e.Socket)
	case !path.IsAbs(e.RegistryDir):
		return fmt.Errorf("registryDir %q is not an absolute path", e.RegistryDir)
	}
	return nil
}

// input is the JSON that the runtime writes to the plugin's standard input.
type input struct {
	Entry
	CNIVersion       string               `json:"cniVersion"`
	PrevResult       json.RawMessage      `json:"prevResult"`
	ValidAttachments []types.GCAttachment `json:"cni.dev/valid-attachments"`
}

func parseInput(stdin []byte) (input, error) {
	var in input
	err := json.Unmarshal(stdin, &in)
	if err == nil {
		err = in.Validate()
	}
	if err != nil {
		return input{}, types.NewError(types.ErrInvalidNetworkConfig, "the aether-cni entry in the node's CNI configuration is invalid", err.Error())
	}
	return in, nil
}

func (in input) store() sandbox.Store { return sandbox.Store{Dir: in.RegistryDir} }

// result returns the previous plugin's result unchanged, including fields that this version does not know.
func (in input) result() ([]byte, error) {
	if len(in.PrevResult) > 0 && string(in.PrevResult) != "null" {
		return in.PrevResult, nil
	}
	return json.Marshal(map[string]string{"cniVersion": in.CNIVersion})
}

// addresses returns the addresses that the previous plugins gave to an interface.
func (in input) addresses(ifName string) ([]netip.Addr, error) {
	type legacy struct{ IP netip.Prefix }
	var result struct {
		IP4, IP6   legacy // before CNI 0.3.0
		Interfaces []struct{ Name string }
		IPs        []struct {
			Interface *int
			Address   netip.Prefix
		}
	}
	if len(in.PrevResult) == 0 {
		return nil, errors.New("prevResult is missing; aether-cni must follow the primary plugin in the list")
	}
	if err := json.Unmarshal(in.PrevResult, &result); err != nil {
		return nil, fmt.Errorf("prevResult: %w", err)
	}
	prefixes := []netip.Prefix{result.IP4.IP, result.IP6.IP}
	for _, ip := range result.IPs {
		if i := ip.Interface; i == nil || *i < 0 || *i >= len(result.Interfaces) || result.Interfaces[*i].Name == ifName {
			prefixes = append(prefixes, ip.Address)
		}
	}
	var addresses []netip.Addr
	for _, prefix := range prefixes {
		if prefix.IsValid() {
			addresses = append(addresses, prefix.Addr().Unmap())
		}
	}
	if len(addresses) == 0 {
		return nil, fmt.Errorf("prevResult has no address for interface %s", ifName)
	}
	return addresses, nil
}

// parsePod reads the pod from CNI_ARGS. The fields are empty if the caller is not Kubernetes.
func parsePod(args string) (pod sandbox.Pod) {
	for pair := range strings.SplitSeq(args, ";") {
		switch key, value, _ := strings.Cut(pair, "="); key {
		case "K8S_POD_NAMESPACE":
			pod.Namespace = value
		case "K8S_POD_NAME":
			pod.Name = value
		case "K8S_POD_UID":
			pod.UID = value
		}
	}
	return pod
}
