package discovery

import (
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The google.rpc.ErrorInfo that distinguishes a denial from other PERMISSION_DENIED errors.
const (
	errorDomain  = "aether.io"
	reasonDenied = "IDENTITY_DENIED"
)

// Denied returns the status for an authenticated caller that is on the denial list. It reveals neither
// the entry nor the operator's reason.
func Denied() *status.Status {
	st := status.New(codes.PermissionDenied, `the identity, pod or SVID is on the denial list; see "aetherctl identity list"`)
	if with, err := st.WithDetails(&errdetails.ErrorInfo{Domain: errorDomain, Reason: reasonDenied}); err == nil {
		return with
	}
	return st
}

// IsDenied reports whether err is, or wraps, the error of the status that Denied returns.
func IsDenied(err error) bool {
	for _, d := range status.Convert(err).Details() {
		if info, ok := d.(*errdetails.ErrorInfo); ok && info.GetDomain() == errorDomain && info.GetReason() == reasonDenied {
			return true
		}
	}
	return false
}
