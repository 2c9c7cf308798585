package fleet

// Trust describes the CA certificates that one controller replica uses.
type Trust struct {
	Roots       []string `json:"roots"`       // fingerprints of the roots that the replica trusts
	SignerKeyID string   `json:"signerKeyId"` // key ID of the CA that signs the SVIDs it issues
	ServerKeyID string   `json:"serverKeyId"` // key ID of the CA that signed its server certificate
}

// Replica is one running controller pod, as seen from this replica.
type Replica struct {
	Name      string `json:"name"`            // pod name
	Self      bool   `json:"self"`            // the replica that made the list
	Connected bool   `json:"connected"`       // the replica reports its clients; always true for this replica
	Trust     Trust  `json:"trust"`           // zero unless Connected
	Ready     bool   `json:"ready"`           // the discovery Service sends clients to the replica
	Error     string `json:"error,omitempty"` // why the replica is not Connected; empty during the first attempt
}
