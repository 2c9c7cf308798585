//go:build component && linux

package transfer_test

import (
	"net/http"

	"aether.io/aether/test/framework/exchange"
	"aether.io/aether/test/framework/testbed"
)

type result struct {
	scenario
	direct, through exchange.Outcome
}

type difference string

// The differences, most serious first.
const (
	brokenControl   difference = "the direct exchange failed"
	corruption      difference = "wrong bytes"
	silentResponse  difference = "silent loss in the response"
	silentRequest   difference = "silent loss in the request"
	hang            difference = "no end"
	noResponse      difference = "an error instead of the response"
	otherStatus     difference = "another status"
	cutResponse     difference = "an error in the response"
	cutRequest      difference = "an error in the request"
	responseTrailer difference = "other response trailers"
	requestTrailer  difference = "other request trailers"
	same            difference = "no difference"
)

// difference compares only the parts of an outcome that do not depend on timing over a direct connection.
func (r result) difference() difference {
	direct, through := r.direct, r.through
	fromServer := !r.replaced() && (through.Status < http.StatusBadRequest || through.Status == direct.Status)
	switch {
	case !r.directAsDescribed():
		return brokenControl
	case through.Request.Corrupt || fromServer && through.Response.Corrupt:
		return corruption
	case fromServer && silentLoss(through.Response, r.Response) && !silentLoss(direct.Response, r.Response) && !r.diesSilently():
		return silentResponse
	case silentLoss(through.Request, r.Request):
		return silentRequest
	case through.TimedOut:
		return hang
	case r.aborted() && (fromServer || through.Status == http.StatusBadGateway || through.Status == http.StatusServiceUnavailable):
		return same // a correct prefix and an error
	case through.Response.Err != nil && through.Status == 0 && through.Response.Bytes == 0:
		return noResponse
	case through.Status != 0 && through.Status != direct.Status:
		return otherStatus
	case through.Response.Err != nil:
		return cutResponse
	case fromServer && through.Response.Hash != direct.Response.Hash:
		return corruption
	case !r.earlyAnswer() && through.Request.Err != nil:
		return cutRequest
	case fromServer && through.Response.Trailer != direct.Response.Trailer:
		return responseTrailer
	case !r.earlyAnswer() && through.Request.Trailer != direct.Request.Trailer:
		return requestTrailer
	}
	return same
}

func silentLoss(got exchange.Received, sent exchange.Body) bool {
	return got.Err == nil && got.Bytes < sent.Size
}

// directAsDescribed guards against two exchanges that are equal because both failed.
func (r result) directAsDescribed() bool {
	request, response := r.direct.Request, r.direct.Response
	switch {
	case r.direct.TimedOut || request.Corrupt || response.Corrupt || silentLoss(request, r.Request):
		return false
	case r.aborted():
		return response.Err != nil || r.diesSilently()
	}
	return response.Err == nil && (r.earlyAnswer() || request.Err == nil && response.Bytes == r.Response.Size)
}

func (s scenario) aborted() bool {
	return s.Ending != exchange.Orderly && s.Ending != exchange.ClientHalfCloses && s.Ending != exchange.ClientStaysOpen
}

// diesSilently reports whether the server's FIN is a regular end to a direct client.
func (s scenario) diesSilently() bool {
	unframed := s.protocol == exchange.BlockingHTTP10 && s.Response.Framing != exchange.Length
	return s.Ending == exchange.ServerDies && (unframed || s.protocol == exchange.TCP || s.Response.Framing == exchange.UntilClose)
}

// earlyAnswer reports whether the client may stop its upload.
func (s scenario) earlyAnswer() bool { return s.Order == exchange.Early && s.Status != 0 }

// replaced reports whether a policy writes the response's body.
func (s scenario) replaced() bool {
	return s.route.Policy == testbed.Deny || s.Status == testbed.ErrorPageStatus
}
