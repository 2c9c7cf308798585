package check

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
)

// CABundle parses a PEM bundle of CA certificates and re-encodes it canonically, in the same order
// and without duplicates. It rejects all other PEM blocks: a private key does not belong in the
// bundle, and a malformed block might be a certificate that the user needs.
func CABundle(bundle []byte) ([]byte, error) {
	if len(bundle) > maxPEM {
		return nil, fmt.Errorf("PEM data is larger than %d bytes", maxPEM)
	}
	var out bytes.Buffer
	seen := map[string]struct{}{}
	blocks := 0
	for block, rest := pem.Decode(bundle); block != nil; block, rest = pem.Decode(rest) {
		blocks++
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("PEM block %d is a %s, but only certificates are allowed", blocks, block.Type)
		}
		c, err := parseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("certificate %d: %w", blocks, err)
		}
		if _, twice := seen[string(c.Raw)]; twice {
			continue
		}
		seen[string(c.Raw)] = struct{}{}
		if err := pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}); err != nil {
			return nil, err
		}
	}
	switch {
	case bytes.Count(bundle, []byte("-----BEGIN")) != blocks: // pem.Decode silently skips malformed blocks
		return nil, errors.New("a PEM block is truncated or malformed")
	case blocks == 0:
		return nil, errors.New("no PEM certificate found")
	}
	return out.Bytes(), nil
}
