package spire

import (
	"context"
	"encoding/json"
	"fmt"
)

// authority is an X.509 authority in the JSON output of the SPIRE CLI.
type authority struct {
	AuthorityID string `json:"authority_id"`
}

// Prepare creates a new X.509 authority. It joins the trust bundle but does not sign yet.
func (s *SPIRE) Prepare(ctx context.Context) (id string, err error) {
	text, err := s.Server(ctx, "localauthority", "x509", "prepare", "-output", "json")
	if err != nil {
		return "", err
	}
	var answer struct {
		Prepared authority `json:"prepared_authority"`
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return "", fmt.Errorf("prepare an authority: %w", err)
	}
	return answer.Prepared.AuthorityID, nil
}

// Activate makes a prepared authority the signer.
func (s *SPIRE) Activate(ctx context.Context, id string) error {
	_, err := s.Server(ctx, "localauthority", "x509", "activate", "-authorityID", id)
	return err
}

// Taint makes the agents replace the SVIDs of the previous signer at once.
func (s *SPIRE) Taint(ctx context.Context) error {
	text, err := s.Server(ctx, "localauthority", "x509", "show", "-output", "json")
	if err != nil {
		return err
	}
	var answer struct {
		Old authority `json:"old"`
	}
	if err := json.Unmarshal([]byte(text), &answer); err != nil {
		return fmt.Errorf("show the authorities: %w", err)
	}
	_, err = s.Server(ctx, "localauthority", "x509", "taint", "-authorityID", answer.Old.AuthorityID)
	return err
}

// Bundle returns the trust domain's CA certificates as PEM.
func (s *SPIRE) Bundle(ctx context.Context) (string, error) {
	return s.Server(ctx, "bundle", "show")
}
