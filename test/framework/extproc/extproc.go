// Package extproc has external processors for the feature examples and tests.
package extproc

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
)

// ScriptPrefix starts the request headers with which a test dictates an answer. The name ends with the type of the
// message, as in x-answer-requestbody. The value has ProcessingResponses in JSON, separated by "|".
const ScriptPrefix = "x-answer-"

// Redactor returns a processor that replaces the word "secret" in bodies, and marks headers with x-processed.
func Redactor() http.Handler {
	server := grpc.NewServer()
	processv3.RegisterExternalProcessorServer(server, redactor{})
	return server
}

type redactor struct{}

func (redactor) Process(stream processv3.ExternalProcessor_ProcessServer) error {
	headers := http.Header{}
	for {
		message, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, h := range message.GetRequestHeaders().GetHeaders().GetHeaders() {
			headers.Add(h.GetKey(), string(h.GetRawValue()))
		}
		kind, answer := redact(message)
		err = send(stream, answer, headers.Get(ScriptPrefix+kind))
		if err != nil {
			return err
		}
	}
}

// send sends the answers of a script, or the given one if the script is empty.
func send(stream processv3.ExternalProcessor_ProcessServer, answer *processv3.ProcessingResponse, script string) error {
	if script == "" {
		return stream.Send(answer)
	}
	for text := range strings.SplitSeq(script, "|") {
		scripted := &processv3.ProcessingResponse{}
		err := protojson.Unmarshal([]byte(text), scripted)
		if err == nil {
			err = stream.Send(scripted)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// redact returns the type of a message, and its answer.
func redact(message *processv3.ProcessingRequest) (string, *processv3.ProcessingResponse) {
	mark := &processv3.HeadersResponse{Response: &processv3.CommonResponse{HeaderMutation: &processv3.HeaderMutation{
		SetHeaders: []*corev3.HeaderValueOption{{Header: &corev3.HeaderValue{Key: "x-processed", RawValue: []byte("yes")}}},
	}}}
	switch m := message.GetRequest().(type) {
	case *processv3.ProcessingRequest_RequestHeaders:
		return "requestHeaders", &processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_RequestHeaders{RequestHeaders: mark}}
	case *processv3.ProcessingRequest_RequestBody:
		return "requestBody", &processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_RequestBody{RequestBody: redactBody(m.RequestBody)}}
	case *processv3.ProcessingRequest_ResponseBody:
		return "responseBody", &processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_ResponseBody{ResponseBody: redactBody(m.ResponseBody)}}
	}
	return "responseHeaders", &processv3.ProcessingResponse{Response: &processv3.ProcessingResponse_ResponseHeaders{ResponseHeaders: mark}}
}

func redactBody(body *processv3.HttpBody) *processv3.BodyResponse {
	redacted := &processv3.BodyMutation_Body{Body: bytes.ReplaceAll(body.GetBody(), []byte("secret"), []byte("***"))}
	return &processv3.BodyResponse{Response: &processv3.CommonResponse{BodyMutation: &processv3.BodyMutation{Mutation: redacted}}}
}
