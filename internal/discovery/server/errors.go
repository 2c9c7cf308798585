package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

// errDenied means that the peer is not authorized for the requested subscription.
var errDenied = errors.New("denied")

// errListed means that an operator has denied the peer.
var errListed = errors.New("on the denial list")

// Errors that end a stream, in addition to those of packages discovery, scope and snapshot.
var (
	errNoPeer   = errors.New("the client did not present a valid SVID")
	errExpired  = errors.New("the SVID has expired")
	errSilent   = errors.New("timed out waiting for Subscribe")
	errAged     = errors.New("the client did not disconnect within the grace period after Goodbye")
	errStopping = errors.New("the server is stopping")
	errBusy     = errors.New("the server has reached its limit of concurrent streams")
	errClosed   = errors.New("the stream is closed")
)

// busyRetry is the retry delay sent to clients when the stream limit is reached.
const busyRetry = 5 * time.Second

// wireError reports a wire version mismatch.
type wireError struct{ client uint32 }

func (e wireError) Error() string {
	return fmt.Sprintf("client wire version %d does not match controller wire version %d", e.client, discovery.WireVersion)
}

// statusOf maps an error to the gRPC status sent to the client. It omits the details of authentication
// and authorization failures.
func statusOf(err error) *status.Status {
	var wire wireError
	switch {
	case err == nil:
		return status.New(codes.OK, "")
	case errors.As(err, &wire):
		return status.New(codes.FailedPrecondition, wire.Error())
	case errors.Is(err, scope.ErrInvalid):
		return status.New(codes.InvalidArgument, scope.ErrInvalid.Error())
	case errors.Is(err, errListed):
		return discovery.Denied()
	case errors.Is(err, errDenied):
		return status.New(codes.PermissionDenied, "permission denied")
	case errors.Is(err, errNoPeer):
		return status.New(codes.Unauthenticated, "unauthenticated")
	case errors.Is(err, errExpired):
		return status.New(codes.Unauthenticated, errExpired.Error())
	case errors.Is(err, discovery.ErrProtocol), errors.Is(err, snapshot.ErrUnexpectedResponse):
		return status.New(codes.InvalidArgument, err.Error())
	case errors.Is(err, snapshot.ErrNotSynced), errors.Is(err, snapshot.ErrBehind),
		errors.Is(err, errStopping), errors.Is(err, errAged):
		return status.New(codes.Unavailable, err.Error())
	case errors.Is(err, errSilent):
		return status.New(codes.DeadlineExceeded, errSilent.Error())
	case errors.Is(err, snapshot.ErrSuperseded):
		return status.New(codes.Aborted, snapshot.ErrSuperseded.Error())
	case errors.Is(err, errBusy):
		return busy()
	case errors.Is(err, context.Canceled), errors.Is(err, errClosed):
		return status.New(codes.Canceled, "canceled")
	}
	if st, ok := status.FromError(err); ok { // an error from gRPC itself, such as an oversized message
		return st
	}
	return status.New(codes.Internal, "internal error")
}

func busy() *status.Status {
	st := status.New(codes.ResourceExhausted, errBusy.Error())
	if with, err := st.WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(busyRetry)}); err == nil {
		return with
	}
	return st
}

// levelOf returns the log level for the end of a stream. Errors that need an operator's attention are
// warnings.
func levelOf(err error) slog.Level {
	switch statusOf(err).Code() { //nolint:exhaustive // the other codes occur in normal operation
	case codes.FailedPrecondition, codes.InvalidArgument, codes.PermissionDenied, codes.Unauthenticated,
		codes.ResourceExhausted, codes.Internal, codes.DeadlineExceeded:
		return slog.LevelWarn
	}
	return slog.LevelInfo
}
