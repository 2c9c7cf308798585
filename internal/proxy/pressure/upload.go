package pressure

// answerFactor is the number of received bytes that each sent byte is assumed to have answered.
const answerFactor = 4

// Upload follows a client's socket to estimate the request body that Envoy keeps for a retry. The body is in the
// heap, so the kernel shows only that the client has sent much and got no answer. The zero value is a new socket.
type Upload struct {
	Unanswered     int64 // bytes
	sent, received int64
}

// Next returns the state after a listing with the socket's totals in bytes. receivedLast means that the latest
// data came from the client.
func (u Upload) Next(sent, received int64, receivedLast bool) Upload {
	next := Upload{sent: sent, received: received}
	switch {
	case sent == u.sent:
		next.Unanswered = u.Unanswered + received - u.received
	case receivedLast:
		next.Unanswered = max(0, received-u.received-answerFactor*(sent-u.sent))
	}
	return next
}
