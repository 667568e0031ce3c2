package clients_test

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"math"
	"slices"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/cluster/client"
)

//go:embed testdata/conformance/cases.yaml
var casesText []byte

// cases has the content of cases.yaml, which explains the fields.
type cases struct {
	Outcomes  []outcomeCase
	Shutdowns []shutdownCase
	Gateways  []response
	Values    []valueCase
	Lists     []listCase
	Failures  []struct {
		Order, Code string
		Attempts    int
	}
}

type outcomeCase struct {
	Name, Outcome, Browser string
	Responses              []response
}

type valueCase struct {
	Name           string
	Stored, Except []string
	// Request means that the case is only for clients, and that a node refuses the value.
	Request bool
}

// anyValue is a valid value that all drivers have.
const anyValue = "optional zero"

// driver is a client or a worker in one language. It only follows orders; the suite has all expectations.
type driver struct {
	language, role string
	// program is nil for Go.
	program []string
}

// call tells a driver to store a value in an actor.
type call struct {
	URL   string `json:"url"`
	Token string `json:"token"`
	Key   string `json:"key"`
	Value string `json:"value"`
}

// result is what a client has told its caller.
type result struct{ Outcome, Code, Message, IdempotencyKey string }

// suite runs the cases with one driver.
type suite struct {
	*stage
	cases
	driver
	client *client.Client
}

func (s *stage) testConformance(t *testing.T) {
	var all cases
	decoder := yaml.NewDecoder(bytes.NewReader(casesText))
	decoder.KnownFields(true)
	check(t, decoder.Decode(&all))
	c, err := client.Dial(limited(t), s.nodes.Addrs, client.WithToken(adminToken), client.WithTimeout(time.Minute))
	check(t, err)
	defer c.Close()
	node, py := []string{"node", "out/conformance/driver.js"}, []string{python, "-m", "conformance.driver"}
	for _, d := range []driver{
		{"Go", "client", nil},
		{"TypeScript", "client", node},
		{"TypeScript", "browser", node},
		{"Python", "client", py},
	} {
		t.Run(d.language+" "+d.role, func(t *testing.T) {
			s := &suite{s, all, d, c}
			t.Run("outcomes", s.testOutcomes)
			t.Run("requests", s.testRequests)
			t.Run("lists", s.testLists)
			t.Run("shutdowns", s.testShutdowns)
		})
	}
	t.Run("TypeScript "+socketRole, func(t *testing.T) { // the browser's shutdowns use a socket too
		s := &suite{s, all, driver{"TypeScript", socketRole, node}, c}
		t.Run("outcomes", s.testOutcomes)
		t.Run("requests", s.testRequests)
	})
	t.Run("gateways", (&suite{stage: s, cases: all, client: c}).testGateways)
	for _, d := range []driver{
		{"Go", "function", nil},
		{"TypeScript", "worker", node},
		{"TypeScript", "parsing worker", node},
		{"Python", "worker", py},
		{"Python", "async worker", py},
	} {
		t.Run(d.language+" "+d.role, (&suite{s, all, d, c}).testTasks)
	}
}

// arguments returns those of the driver's program.
func (d driver) arguments(last string) []string {
	return slices.Concat(d.program[1:], []string{d.role, last})
}

func (s *suite) makeCalls(t *testing.T, calls []call) (results []result) {
	if s.program == nil {
		for _, c := range calls {
			results = append(results, callFromGo(t, c))
		}
		return results
	}
	text, err := json.Marshal(map[string][]call{"calls": calls})
	check(t, err)
	check(t, json.Unmarshal([]byte(s.run(t, s.program[0], s.arguments(string(text))...)), &results))
	if len(results) != len(calls) {
		t.Fatalf("got %d results for %d calls", len(results), len(calls))
	}
	return results
}

func (s *suite) testOutcomes(t *testing.T) {
	tests := slices.DeleteFunc(slices.Clone(s.Outcomes), func(c outcomeCase) bool {
		return (s.language == "Go" || s.role == socketRole) && slices.ContainsFunc(c.Responses, response.needsHTTP)
	})
	var mocks []*mock
	var calls []call
	for _, test := range tests {
		m := newMock(t, test.Responses)
		m.acceptsSocket.Store(s.role == socketRole)
		mocks = append(mocks, m)
		calls = append(calls, call{URL: m.URL, Key: "a", Value: anyValue})
	}
	for i, got := range s.makeCalls(t, calls) {
		t.Run(tests[i].Name, func(t *testing.T) {
			want := tests[i].Outcome
			if s.role == "browser" {
				want = cmp.Or(tests[i].Browser, want)
			}
			if got.Outcome != want {
				t.Errorf("got %+v, want the outcome %s", got, want)
			}
			key := mocks[i].checkAttempts(t)
			if s.language != "Go" && got.Outcome != "ok" && got.IdempotencyKey != key {
				t.Errorf("the error has the key %q, the attempts %q", got.IdempotencyKey, key)
			}
		})
	}
}

// values returns the cases that the driver's language can express.
func (s *suite) values() []valueCase {
	return slices.DeleteFunc(slices.Clone(s.Values), func(c valueCase) bool { return slices.Contains(c.Except, s.language) })
}

func (s *suite) testRequests(t *testing.T) {
	tests := s.values()
	var calls []call
	for _, test := range tests {
		calls = append(calls, call{URL: s.nodes.URLs[0], Token: adminToken, Key: t.Name() + "/" + test.Name, Value: test.Name})
	}
	for i, got := range s.makeCalls(t, calls) {
		t.Run(tests[i].Name, func(t *testing.T) {
			stored, err := storeGet.Call(limited(t), s.client, calls[i].Key, &emptypb.Empty{})
			check(t, err)
			if tests[i].Stored != nil {
				if got.Outcome != "ok" || !tests[i].accepts(t, stored) {
					t.Errorf("got %+v, and stored %v", got, stored)
				}
				return
			}
			if got.Outcome != "not_run" || (got.Code != "invalid" && got.Code != "too_large") || proto.Size(stored) > 0 {
				t.Errorf("got %+v, and stored %v; want a refusal", got, stored)
			}
		})
	}
}

func (c valueCase) accepts(t *testing.T, got kinds) bool {
	return slices.ContainsFunc(c.Stored, func(text string) bool {
		want := &statepb.Kinds{}
		check(t, protojson.Unmarshal([]byte(text), want))
		return proto.Equal(got, want) && math.Signbit(got.GetOptionalDouble()) == math.Signbit(want.GetOptionalDouble())
	})
}
