//go:build component && long

package envoygateway_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

const requestCount = 3000

var seed = flag.Uint64("seed", 1, "seed of the generated policies and requests")

func TestLongEnvoyGatewayAnswersAlike(t *testing.T) {
	netns.AddLocalAddress(t, netip.MustParseAddr(officeAddress))
	netns.AddLocalAddress(t, netip.MustParseAddr(proxyAddress))
	for i, name := range []string{"separate", "merged"} {
		t.Run(name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(*seed, uint64(i)))
			r := start(t, generate(random, name == "merged"))
			r.checkErrors(t)
			r.await(t, 0)
			requests := r.generateRequests(random, requestCount)
			t.Run("converted", func(t *testing.T) {
				r.startAether(t, r.result())
				r.compareGenerated(t, requests)
				r.compareLogins(t)
				r.compareFixed(t)
				r.checkAcceptedSpellings(t)
				r.checkCommands(t)
			})
			if r.merged {
				r.checkDamageIsFound(t, requests)
			}
		})
	}
}

// checkErrors prevents denials from taking the place of the comparison.
func (r *rig) checkErrors(t *testing.T) {
	expected := regexp.MustCompile(`^# error: SecurityPolicy/shop/(closed-|grpc-check)`)
	for line := range strings.Lines(r.report) {
		if strings.HasPrefix(line, "# error: ") && !expected.MatchString(line) {
			t.Errorf("a convertible object has an error: %s", line)
		}
	}
}

// verdict is the result of comparing the answers to one request.
type verdict struct {
	status          string
	general, object []string // They hold the notes that account for a difference.
	faults          []string
}

func (r *rig) compare(t *testing.T, q request) verdict {
	x := &exchange{q, r.send(t.Context(), q, 0), r.send(t.Context(), q, aetherOffset)}
	decision := x.want
	if decision["status"] == "307" { // Envoy Gateway decides after the redirect to the decoded path.
		q.path = decision["client Location"]
		decision = r.send(t.Context(), q, 0)
	}
	if decision.refused() && !x.got.refused() && !x.answersUnroutedPreflight() {
		return verdict{faults: []string{"Aether admits a request that Envoy Gateway refuses: " + decision["status"]}}
	}
	return r.explain(x)
}

// explain applies the notes that the report has for a request, until both answers are equal.
func (r *rig) explain(x *exchange) verdict {
	v := verdict{status: x.want["status"], faults: x.mismatches()}
	apply := func(differences []difference, subjects ...string) (used []string) {
		for _, d := range differences {
			if len(v.faults) == 0 || !slices.ContainsFunc(subjects, func(s string) bool { return strings.Contains(r.notes[s], d.note) }) {
				continue
			}
			d.apply(x)
			left := x.mismatches()
			if len(left) < len(v.faults) {
				used = append(used, d.note)
			}
			v.faults = left
		}
		return used
	}
	v.general = apply(generalDifferences, "")
	v.object = apply(objectDifferences, r.subjects(x.request)...)
	return v
}

func (r *rig) compareGenerated(t *testing.T, requests []request) {
	totals, statuses, failed := map[string]int{}, map[string]bool{}, map[string]bool{}
	for _, q := range requests {
		v := r.compare(t, q)
		switch kind := strings.Join(v.faults, "\n"); {
		case kind != "":
			if !failed[kind] && len(failed) < 20 {
				t.Errorf("unreported difference for %+v\nof %s:\n%s", q, r.subjects(q), kind)
			}
			failed[kind] = true
			totals["unreported"]++
		case len(v.object) > 0:
			totals["named for an object"]++
		case len(v.general) > 0:
			totals["named for all objects"]++
			statuses[v.status] = true
		default:
			totals["equal"]++
			statuses[v.status] = true
		}
		for _, note := range slices.Concat(v.general, v.object) {
			totals["note: "+note]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(totals)) {
		t.Logf("%4d of %d: %s", totals[name], len(requests), name)
	}
	for _, status := range []string{"", "200", "301", "401", "403", "404", "503"} {
		if !statuses[status] {
			t.Errorf("no request got the status %q from both products", status)
		}
	}
}

// checkDamageIsFound shows that the notes do not excuse a wrong conversion.
func (r *rig) checkDamageIsFound(t *testing.T, requests []request) {
	for correct, wrong := range map[string]string{
		"- 10.0.0.0/8":        "- 0.0.0.0/0",
		"- admins":            "- nobody",
		"userHeader: X-Login": "userHeader: X-Other",
		"- Gzip":              "- Zstd",
	} {
		t.Run("damaged", func(t *testing.T) {
			r.startAether(t, strings.ReplaceAll(r.result(), correct, wrong))
			for _, q := range requests {
				v := r.compare(t, q)
				if len(v.faults) > 0 {
					t.Logf("with %q: %s", wrong, v.faults[0])
					return
				}
			}
			t.Errorf("the comparison accepts %q in place of %q", wrong, correct)
		})
	}
}

func (r *rig) compareLogins(t *testing.T) {
	for group, want := range map[string]string{"admins": "200 /home?a=b user", "users": "403  "} {
		r.issuer.Set(authserver.Behavior{Claims: member(group, "read")})
		for _, port := range []int{openPort, openPort + aetherOffset} {
			req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://portal.example.com/home?a=b", nil))(t)
			response := must.Get(r.issuer.Browser(port).Do(req))(t)
			response.Body.Close()
			seen := r.backends.take("")
			if got := fmt.Sprintf("%d %s %s", response.StatusCode, seen["backend path"], seen["backend X-User"]); got != want {
				t.Errorf("login on port %d as one of the %s: got %q, want %q", port, group, got, want)
			}
		}
	}
}

// compareFixed covers timeouts, which are too slow for generated requests, and the health check.
func (r *rig) compareFixed(t *testing.T) {
	var all sync.WaitGroup
	for _, c := range []struct{ route, path, delay, want string }{
		{"plain", "/", "8s", "200"},
		{"plain", "/", "20s", "504"},
		{"plain", "/short", "8s", "504"},
		{"plain", "/own", "20s", "200"},
		{"unknown", "/healthz", "", "200"},
	} {
		q := request{route: c.route, path: c.path, port: officePort, source: officeAddress, headers: map[string]string{"X-Behavior": c.delay}}
		for _, offset := range []int{0, aetherOffset} {
			all.Go(func() {
				got := r.send(t.Context(), q, offset)
				if got["status"] != c.want {
					t.Errorf("%+v on port %d: got %v", c, q.port+offset, got)
				}
			})
		}
	}
	all.Wait()
}

// checkAcceptedSpellings covers requests that only Aether admits, and that none of its settings can reject. They are
// not generated, because the comparison would fail. The report must name each, and Aether must still check the claim.
func (r *rig) checkAcceptedSpellings(t *testing.T) {
	for group, want := range map[string]string{"admins": "200", "users": "403"} {
		token, single := r.token(member(group, "read")), r.token(authserver.Claims{"realm": map[string]string{"groups": group}})
		for note, change := range map[string]func(*request){
			"unregistered methods":           func(q *request) { q.method = "LIST" },
			"a final dot in Host":            func(q *request) { q.hostSuffix = "." },
			"an unknown Upgrade":             func(q *request) { maps.Copy(q.headers, map[string]string{"Upgrade": "chat", "Connection": "upgrade"}) },
			"Bearer in lower case":           func(q *request) { q.headers["Authorization"] = "bearer " + token },
			"both as a string and as a list": func(q *request) { q.headers["Authorization"] = "Bearer " + single },
			"query parameter access_token":   func(q *request) { q.path = "/?access_token=forged" },
		} {
			q := request{route: "api", port: openPort, headers: map[string]string{"Authorization": "Bearer " + token}}
			change(&q)
			old, converted := r.send(t.Context(), q, 0), r.send(t.Context(), q, aetherOffset)
			if !old.refused() || converted["status"] != want {
				t.Errorf("%s, for one of the %s: got %s from Envoy Gateway and %s from Aether, want a refusal and %s", note, group, old["status"], converted["status"], want)
			}
			if !strings.Contains(r.notes[""]+r.notes["SecurityPolicy/shop/api"], note) {
				t.Errorf("the report lacks %q", note)
			}
		}
	}
}

// checkCommands runs the other commands of the guide.
func (r *rig) checkCommands(t *testing.T) {
	output, status := r.aetherctl(t, "analyze", "new")
	if status != 0 {
		t.Errorf("analyze rejects the result:\n%s", output)
	}
	converted := "127.0.0.1"
	for _, l := range r.listeners {
		converted += fmt.Sprintf(",%d=%d", l.port, l.port+aetherOffset)
	}
	// The command sends no PROXY header, so one port is unknown. The report names the ETag of compressed responses.
	output, status = r.aetherctl(t, "compare", "127.0.0.1", converted, "old", "--scheme", "http", "--host", "pages.example.com", "--fail-on", "different", "--ignore-header", "etag")
	if status != 0 {
		t.Errorf("compare finds a difference:\n%s", output)
	}
}
