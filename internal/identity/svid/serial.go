package svid

import (
	"crypto/x509"
	"fmt"
)

// Serial formats a certificate's serial number as at least 32 lowercase hex digits. Logs, audit
// records and status reports all use this format, so that they can be correlated.
func Serial(cert *x509.Certificate) string { return fmt.Sprintf("%032x", cert.SerialNumber) }
