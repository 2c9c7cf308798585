package waf

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	processv3 "github.com/envoyproxy/go-control-plane/envoy/service/ext_proc/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"aether.io/aether/internal/envoy/firewall"
	"aether.io/aether/test/framework/must"
)

var testRules = sync.OnceValues(loadRules)

// envoyStream delivers its messages, and then stalls.
type envoyStream struct {
	grpc.ServerStream
	context  func() context.Context
	messages []*processv3.ProcessingRequest
	answer   *processv3.ProcessingResponse
}

func (s *envoyStream) Context() context.Context { return s.context() }

func (s *envoyStream) Send(m *processv3.ProcessingResponse) error {
	s.answer = cmp.Or(s.answer, m)
	return nil
}

func (s *envoyStream) Recv() (*processv3.ProcessingRequest, error) {
	if len(s.messages) == 0 {
		<-s.Context().Done()
		return nil, s.Context().Err()
	}
	next := s.messages[0]
	s.messages = s.messages[1:]
	return next, nil
}

// post returns the status, the result and the rules for a request. A body that ends with "..." stalls there.
func post(t *testing.T, s *Server, settings, contentType, body string) string {
	t.Helper()
	headers := &corev3.HeaderMap{}
	for name, value := range map[string]string{":method": "POST", ":path": "/", ":authority": "shop.test", "user-agent": "test", "content-type": contentType} {
		headers.Headers = append(headers.Headers, &corev3.HeaderValue{Key: name, RawValue: []byte(value)})
	}
	body, stalls := strings.CutSuffix(body, "...")
	ctx := metadata.NewIncomingContext(t.Context(), metadata.Pairs(firewall.BacklogKey, fmt.Sprint(len(body)),
		firewall.ProtocolKey, "HTTP/1.1", firewall.SettingsKey, `{"namespace":"shop","enforce":true,"paranoiaLevel":1,"bodyLimit":32`+settings+"}"))
	stream := &envoyStream{context: func() context.Context { return ctx }, messages: []*processv3.ProcessingRequest{
		{Request: &processv3.ProcessingRequest_RequestHeaders{RequestHeaders: &processv3.HttpHeaders{Headers: headers}}},
		{Request: &processv3.ProcessingRequest_RequestBody{RequestBody: &processv3.HttpBody{Body: []byte(body), EndOfStream: !stalls}}},
	}}
	err := s.Process(stream)
	if err != nil {
		return "error"
	}
	report := stream.answer.GetDynamicMetadata().GetFields()[firewall.Metadata].GetStructValue().GetFields()
	return strings.TrimSpace(fmt.Sprintf("%d %s %s", stream.answer.GetImmediateResponse().GetStatus().GetCode(),
		report[firewall.ResultKey].GetStringValue(), report[firewall.RulesKey].GetStringValue()))
}

func newServer(t *testing.T) *Server {
	t.Helper()
	s := must.Get(New(Config{}))(t)
	s.rules = testRules
	s.queue = newQueue(1)
	return s
}

const audit, jsonType = `,"enforce":false`, "application/json"

func TestVerdicts(t *testing.T) {
	const attack, reject = `{"a":"1' OR '1'='1"`, `,"rejectLarger":true`
	const latin1 = `<?xml version="1.0" encoding="ISO-8859-1"?>`
	padding := `,"b":"` + strings.Repeat("x", 40) + `"}`
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		for _, c := range []struct{ name, settings, contentType, body, want string }{
			{"an excluded rule", `,"excludedRules":[[942100,942100]]`, jsonType, attack + "}", "0 allowed"},
			{"the next request", "", jsonType, attack + "}", "403 denied 942100"},
			{"a higher level", `,"paranoiaLevel":4`, jsonType, `{"a":"b!"}`, "403 denied 920273,920300"},
			{"the next request", "", jsonType, `{"a":"b!"}`, "0 allowed"},
			{"another JSON type", "", "application/ld+json", attack + "}", "403 denied 942100"},
			{"malformed JSON", "", jsonType, "{", "400 denied 200002"},
			{"a larger body", "", jsonType, `{"a":1` + padding, "0 partial"},
			{"an attack in its start", "", jsonType, attack + padding, "403 denied 942100"},
			{"an attack in the value that is cut", "", jsonType, `{"a":"1' OR 1=1--` + strings.Repeat("x", 40) + `"}`, "403 denied 942100"},
			{"a rejected larger body", reject, jsonType, `{"a":1` + padding, "413 denied 100001"},
			{"its audit", reject + audit, jsonType, `{"a":1` + padding, "0 audited 100001"},
			{"a body at the limit", reject, jsonType, "{}" + strings.Repeat(" ", 30), "0 allowed"},
			{"too many values", reject + `,"bodyLimit":9999`, jsonType, "[" + strings.Repeat("1,", 1001) + "1]", "400 denied 200007"},
			{"no body inspection", `,"bodyLimit":0`, jsonType, attack + "...", "0 partial"},
			{"a stalled body", "", jsonType, "{...", "408 denied"},
			{"its audit", audit, jsonType, attack + ",...", "0 audited 942100"},
			{"binary data", `,"excludedRules":[[920420,920420]]`, "image/png", "\x89PNG\r\n\x00", "0 allowed"},
			{"XML in Latin-1", `,"bodyLimit":99`, "text/xml", latin1 + "<a>caf\xe9</a>", "0 allowed"},
			{"an attack in it", `,"bodyLimit":99`, "text/xml", latin1 + "<a>1' OR '1'='1</a>", "403 denied 942100"},
			{"XML in an encoding that hides attacks", `,"bodyLimit":99`, "text/xml", `<?xml version="1.0" encoding="UTF-7"?><a/>`, "400 denied 200002"},
			{"gRPC", `,"grpc":true`, "application/grpc", "...", "0 partial"},
			{"gRPC without such a backend", "", "application/grpc", "a", "403 denied 920420"},
			{"JSON that claims to be gRPC", `,"grpc":true`, "application/grpc+json", attack + "}", "403 denied 942100"},
			{"an unknown setting", `,"newer":1`, jsonType, "{}", "error"},
			{"an invalid level", `,"paranoiaLevel":0`, jsonType, "{}", "error"},
		} {
			got := post(t, s, c.settings, c.contentType, c.body)
			if got != c.want {
				t.Errorf("%s: got %q, want %q", c.name, got, c.want)
			}
		}
		if s.queue.used != 0 || len(s.queue.shares) != 0 {
			t.Errorf("%d bytes of %d namespaces remain charged", s.queue.used, len(s.queue.shares))
		}
	})
}

func TestOverload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		expect := func(settings, want string, within time.Duration) {
			t.Helper()
			started := time.Now()
			got := post(t, s, settings, jsonType, "{}")
			if got != want || time.Since(started) > within {
				t.Errorf("got %q after %s, want %q", got, time.Since(started), want)
			}
		}
		large := &ticket{queue: s.queue, namespace: "shop"}
		must.NoError(t, large.charge(memoryBudget/2))
		must.Get(large.wait(t.Context(), memoryBudget/2, time.Second))(t)
		expect("", "503 overloaded", 0)
		expect(audit, "0 overloaded", 0)
		expect(`,"namespace":"blog"`, "0 allowed", 0)

		large.release()
		s.queue.workers.small <- struct{}{}
		expect("", "503 overloaded", enforceWorkerWait)
		expect(audit, "0 overloaded", auditWorkerWait)
	})
}

func TestOnlyLargeBacklogsWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		large := `{"a":"` + strings.Repeat("x", firewall.StreamWindow) + `"}`
		expect := func(body, want string) {
			t.Helper()
			got := post(t, s, "", jsonType, body)
			if got != want {
				t.Errorf("%d bytes: got %q, want %q", len(body), got, want)
			}
		}
		expect(large, "0 partial")
		must.NoError(t, s.backlogs.Acquire(t.Context(), backlogBudget))
		expect("{}", "0 allowed")
		expect(large, "408 denied")
	})
}

func TestNamespacesTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQueue(1)
		q.workers.small <- struct{}{}
		var order []string
		var waiting sync.WaitGroup
		for _, namespace := range []string{"a", "a", "a", "b"} {
			own := &ticket{queue: q, namespace: namespace}
			must.NoError(t, own.charge(requestOverhead))
			waiting.Go(func() {
				done := must.OrPanic(own.wait(t.Context(), 0, time.Second))
				order = append(order, namespace)
				done()
			})
			synctest.Wait()
		}
		<-q.workers.small
		waiting.Wait()
		if got := strings.Join(order, ""); got != "abaa" {
			t.Errorf("got the order %s, want abaa", got)
		}
	})
}
