package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

type (
	tallyScript = *wrapperspb.StringValue
	tallyCount  = *wrapperspb.Int64Value
)

var (
	tallyRun    = actors.NewCommand[tallyScript, tallyCount]("tally", "Run")
	tallyGet    = actors.NewQuery[tallyScript, tallyCount]("tally", "Get")
	tallyReader = actors.NewTask[tallyScript, tallyScript]("tally", "Read")
	tallyFlow   = workflow.New[tallyScript, tallyCount]("tallyflow")
)

// tallies count their turns. A script such as "b:c d" sends to b and d atomically, and gives b the script "c".
func tallies() []*actors.Behavior {
	run := func(tx *actors.Tx[tallyCount], script tallyScript) (tallyCount, error) {
		tx.State.Value++
		for word := range strings.FieldsSeq(script.GetValue()) {
			switch key, rest, _ := strings.Cut(word, ":"); key {
			case "reject":
				return nil, actors.Reject("no", "%s refuses %s", tx.Actor(), tx.From())
			case "fail":
				return nil, errors.New("out of order")
			case "task":
				tallyReader.Go(tx, wrapperspb.String(rest), tallyRun)
			default:
				tallyRun.Send(tx, key, wrapperspb.String(rest), actors.Atomic())
			}
		}
		return tx.State, nil
	}
	get := func(v actors.View[tallyCount], script tallyScript) (tallyCount, error) {
		if script.GetValue() == "reject" {
			return nil, actors.Reject("no", "not now")
		}
		return v.State, nil
	}
	read := func(ctx context.Context, key tallyScript) (tallyScript, error) {
		return nil, actors.ReadTogether(ctx, actors.RunningTask(ctx).Client, tallyGet.Of(key.GetValue(), nil))
	}
	return []*actors.Behavior{
		actors.Define("tally", actors.On(tallyRun, run), actors.Read(tallyGet, get), actors.Do(tallyReader, read)),
		workflow.Define(tallyFlow, func(r *workflow.Run, script tallyScript) (tallyCount, error) {
			return workflow.Call(r, "run", tallyRun, r.ID(), script).Get()
		}),
	}
}

func tallyKeys(n int) (keys []string) {
	for i := range n {
		keys = append(keys, fmt.Sprint("k", i))
	}
	return keys
}

// Users get the same answers from a cluster, over a link or in its process, as from actorstest.
func TestTransactionsAsInMemory(t *testing.T) {
	inVirtualTime(t, testTransactionsAsInMemory)
}

func testTransactionsAsInMemory(t *testing.T) {
	s := startSite(t, 3, func(c *Config) { c.Behaviors = append(c.Behaviors, tallies()...) })
	link := s.dial("admin")
	memory := actorstest.New(t, tallies()...)
	keys := tallyKeys(actors.TogetherQueriesMax)
	ctx := within(t, patience)
	same := func(want string, do func(c actors.Client) (any, error)) {
		t.Helper()
		got := fmt.Sprintln(do(link))
		inMemory := fmt.Sprintln(do(memory))
		if got != inMemory || !strings.Contains(got, want) {
			t.Errorf("want %q\ncluster:    %sactorstest: %s", want, got, inMemory)
		}
	}
	counts := func(c actors.Client) (any, error) {
		replies, err := tallyGet.CallTogether(ctx, c, keys, nil)
		var values []int64
		for _, r := range replies {
			values = append(values, r.GetValue())
		}
		return values, err
	}
	for _, test := range []struct{ script, idempotencyKey, want string }{
		{"k1:k2 k3", "first", "1 <nil>"},
		{"k1:k2 k3", "first", "1 <nil>"},
		{"k1:k2 k3:reject", "second", "rejected (no): tally/k3 refuses tally/k0"},
		{"k1:k2:fail k3", "", "failed: the transaction of Run at tally/k0 had no effect: Run of tally/k2: out of order"},
		{"k1 k2 k1", "", "invalid: Run of tally/k0: the transaction names tally/k1 twice"},
		{"k1:k2:k0", "", "invalid: the transaction of Run at tally/k0 had no effect: Run of tally/k2: the transaction names tally/k0"},
		{"k1:k2 k2", "", "names tally/k2 twice"},
		{strings.Join(keys[1:17], " "), "", "invalid: Run of tally/k0: the transaction has more than 16 actors"},
		{strings.Join(keys[1:16], " ") + ":k16", "", "more than 16 actors"},
		{"k1:" + strings.Repeat("x", actors.TransactionBytesMax), "", "the limit is 262144"},
		{strings.Join(keys[1:16], " "), "", "2 <nil>"},
	} {
		same(test.want, func(c actors.Client) (any, error) {
			for {
				n, err := tallyRun.Call(ctx, c, "k0", wrapperspb.String(test.script), actors.Idempotent(test.idempotencyKey))
				// A failure is not logged, so it has an unknown outcome if an earlier attempt got no answer.
				if !strings.Contains(fmt.Sprint(err), "an earlier one got no answer") {
					return n.GetValue(), err
				}
			}
		})
	}
	const all = "[2 2 2 2 1 1 1 1 1 1 1 1 1 1 1 1 0 0"
	same(all, counts)
	if got := fmt.Sprintln(counts(s.Nodes()[1].Client())); !strings.Contains(got, all) {
		t.Errorf("in the process: %s", got)
	}
	for key, want := range map[string]string{"first": `"state":"committed"`, "second": `"state":"rejected"`} {
		s.expect("admin", httpRequest("POST /v1/outcome/tally/k0", "", "Idempotency-Key", key), http.StatusOK, want)
	}

	// A workflow calls a transaction, and a task reads one moment.
	for _, test := range []struct{ id, script, want string }{{"w1", "k20", "1 <nil>"}, {"w2", "k20:reject", "refuses tally/w2"}} {
		same(test.want, func(c actors.Client) (any, error) {
			n, err := tallyFlow.Execute(ctx, c, test.id, wrapperspb.String(test.script))
			return n.GetValue(), err
		})
	}
	same("2 <nil>", func(c actors.Client) (any, error) {
		_, err := tallyRun.Call(ctx, c, "k30", wrapperspb.String("k31:task:k30"))
		s.must(err)
		n, err := tallyGet.WaitUntil(ctx, c, "k31", nil, func(n tallyCount) bool { return n.GetValue() == 2 })
		return n.GetValue(), err
	})
	same("0 0 0 0 1 0", counts)

	same("2 rejected (no): not now", func(c actors.Client) (any, error) {
		answers := tallyGet.Of("k0", nil)
		rejects := tallyGet.Of("k0", wrapperspb.String("reject"))
		err := actors.ReadTogether(ctx, c, rejects, answers)
		return answers.Reply.GetValue(), err
	})
	same("at most 100 queries, not 101", func(c actors.Client) (any, error) { return tallyGet.CallTogether(ctx, c, tallyKeys(101), nil) })
	for _, c := range []actors.Client{link, memory, s.Nodes()[0].Client()} {
		command := actors.NewQuery[tallyScript, tallyCount]("tally", "Run")
		if err := actors.ReadTogether(ctx, c, command.Of("k0", nil)); !strings.Contains(fmt.Sprint(err), "tally.Run is a command") {
			t.Errorf("a command in a read of %T: %v", c, err)
		}
	}
}

const togetherRPC = "/ringmaster.batch.BatchService/ReadTogether"

// While accounts pay each other, readers see the right total in every protocol.
func TestReadTogetherInEveryProtocol(t *testing.T) {
	inVirtualTime(t, testReadTogetherInEveryProtocol)
}

func testReadTogetherInEveryProtocol(t *testing.T) {
	s := startSite(t, 3, func(c *Config) { c.Behaviors = append(c.Behaviors, bank.Behavior()) })
	ctx := within(t, patience)
	link := s.dial("admin")
	keys := tallyKeys(4)
	request, queries := &batchpb.ReadTogetherRequest{}, []string(nil)
	for _, key := range keys {
		_, err := bank.Open.Call(ctx, link, key, &bankpb.OpenRequest{Deposit: 100})
		s.must(err)
		request.Calls = append(request.Calls, &batchpb.Call{Kind: "account", Key: key, Method: "Balance"})
		queries = append(queries, fmt.Sprintf(`{"kind":"account","key":%q,"method":"Balance"}`, key))
	}
	transport := &http.Transport{DialContext: sched.Dial, Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	grpc := connect.NewClient[batchpb.ReadTogetherRequest, batchpb.ReadTogetherResponse](
		&http.Client{Transport: transport}, "http://"+s.Addrs()[1]+togetherRPC, connect.WithGRPC())
	readers := map[string]func() []*bankpb.Funds{
		"Go": func() []*bankpb.Funds {
			funds, err := bank.Balance.CallTogether(ctx, link, keys, nil)
			s.must(err)
			return funds
		},
		"gRPC": func() (funds []*bankpb.Funds) {
			r := connect.NewRequest(request)
			r.Header().Set("Authorization", "Bearer admin")
			response, err := grpc.CallUnary(ctx, r)
			s.must(err)
			for i, result := range response.Msg.GetResults() {
				funds = append(funds, &bankpb.Funds{})
				s.must(proto.Unmarshal(result.GetPayload(), funds[i]))
			}
			return funds
		},
		"HTTP": func() (funds []*bankpb.Funds) {
			var view apitypes.BatchView
			s.must(json.Unmarshal([]byte(s.open("admin", togetherRequest(queries...)).rest()), &view))
			for i, result := range view.Results {
				funds = append(funds, &bankpb.Funds{})
				s.must(protojson.Unmarshal(result.Reply, funds[i]))
			}
			return funds
		},
	}
	var payers sync.WaitGroup
	var paying atomic.Int32
	defer payers.Wait()
	for i, from := range keys {
		paying.Add(1)
		payers.Go(func() {
			defer paying.Add(-1)
			for n := range 30 {
				to := keys[(i+1+n%3)%len(keys)]
				if _, err := bank.Pay.Call(ctx, link, from, &bankpb.TransferRequest{To: to, Amount: int64(1 + n%3)}); err != nil {
					t.Errorf("%s pays %s: %v", from, to, err)
				}
			}
		})
	}
	for more := true; more; more = paying.Load() > 0 {
		for name, read := range readers {
			funds := read()
			total := int64(0)
			for _, f := range funds {
				total += f.GetBalance()
			}
			if total != 400 {
				t.Fatalf("%s: the balances are %v", name, funds)
			}
		}
	}
}

func togetherRequest(queries ...string) siteRequest {
	return httpRequest("POST /v1/read-together", `{"calls":[`+strings.Join(queries, ",")+`]}`)
}

func TestReadTogetherChecksEachQuery(t *testing.T) {
	inVirtualTime(t, testReadTogetherChecksEachQuery)
}

func testReadTogetherChecksEachQuery(t *testing.T) {
	s := startSite(t, 1, func(c *Config) { c.Behaviors = append(c.Behaviors, tallies()...) })
	query := func(key, method, more string) string {
		return fmt.Sprintf(`{"kind":"diary","key":%q,"method":%q,"request":""%s}`, key, method, more)
	}
	alice := s.login("alice", nil)
	own := query("alice", "Read", "")
	for _, test := range []struct {
		token, query string
		status       int
		want         string
	}{
		{alice, query("shared", "Who", `,"id":"x"`), http.StatusOK, `{"id":"x","status":200,"reply":"{alice true map[]}"`},
		{"admin", `{"kind":"tally","key":"a","method":"Get","request":"reject"}`, http.StatusOK, `"failed":1`},
		{alice, query("bob", "Read", ""), http.StatusForbidden, "calls[1]: "},
		{"backend", `{"kind":"tally","key":"a","method":"Get"}`, http.StatusForbidden, "calls[1]: "},
		{alice, query("alice", "Fail", ""), http.StatusInternalServerError, "end users see the cause only with read_state"},
		{"backend", query("alice", "Fail", ""), http.StatusInternalServerError, "cannot read"},
		{"admin", query("a", "Raed", ""), http.StatusNotFound, `Did you mean \"Read\"`},
		{"admin", query("a", "Write", ""), http.StatusBadRequest, "calls[1]: diary.Write is a command"},
		{"admin", `{"kind":"diary","key":"a","delete":true}`, http.StatusBadRequest, "is a command"},
		{"admin", query("a", "Read", `,"max_lag_ms":5`), http.StatusBadRequest, "can't be stale"},
		{"admin", query("a", "Read", `,"timeout_ms":5`), http.StatusBadRequest, "apply to the whole read"},
		{"admin", strings.Repeat(own+",", 99) + own, http.StatusBadRequest, "1 to 100 queries, not 101"},
	} {
		s.expect(test.token, togetherRequest(own, test.query), test.status, test.want)
	}
	s.expect("admin", rpcRequest(togetherRPC, `{"calls":[{"kind":"diary","key":"a","method":"Raed"}]}`), http.StatusNotFound, "not_found")
	s.expect("admin", rpcRequest(togetherRPC, `{}`), http.StatusBadRequest, "not 0")
	s.expect("admin", httpRequest("GET /metrics", ""), http.StatusOK, `{code="ok",kind="(several)",method="(together)"} 2`)

	link := s.dial(alice)
	who := diaryWho.Of("shared", nil)
	if err := actors.ReadTogether(t.Context(), link, who); who.Reply.GetValue() != "{alice true map[]}" {
		t.Errorf("the caller on a link is %v, %v", who.Reply, err)
	}
	err := actors.ReadTogether(t.Context(), link, diaryFail.Of("alice", nil))
	if !strings.Contains(fmt.Sprint(err), "only with read_state") {
		t.Errorf("a failure on a link: %v", err)
	}
	for _, q := range []*messages.Question{
		{Question: &messages.Question_Unlock{Unlock: &messages.ReadUnlock{}}},
		{Question: &messages.Question_Hurry{Hurry: &messages.Hurry{}}},
		{Question: &messages.Question_EnterGate{EnterGate: &messages.EnterGate{}}},
		{Question: &messages.Question_LeaveGate{LeaveGate: &messages.LeaveGate{}}},
	} {
		reply := submitCall(t, s.dial("admin"), &messages.Call{Question: q, Query: true, Partition: 1})
		if reply.GetCode() != actors.CodeInvalid {
			t.Errorf("a client asked {%v}: %v", q, reply)
		}
	}
}

// Reads count toward an end user's rate, but even the largest fits.
func TestReadTogetherWithinTheRate(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testReadTogetherWithinTheRate)
}

func testReadTogetherWithinTheRate(t *testing.T) {
	s := startSite(t, 1, func(c *Config) { c.APILimits.UserRate = 1 })
	alice := s.login("alice", nil)
	read := togetherRequest(slices.Repeat([]string{`{"kind":"diary","key":"alice","method":"Read","request":""}`}, 100)...)
	s.expect(alice, read, http.StatusOK, `"failed":0`)
	waitFor(t, "a limited read", func() bool { _, text := s.do(alice, read); return strings.Contains(text, "--user-rate") })
}

func TestTransactionsNeedLevel4(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTransactionsNeedLevel4)
}

func testTransactionsNeedLevel4(t *testing.T) {
	level := uint32(ring.Level3)
	s := startSite(t, 3, func(c *Config) {
		c.Behaviors = append(c.Behaviors, tallies()...)
		c.level = &level
	})
	s.expect("admin", httpRequest("POST /v1/actors/tally/a/Run", `"b"`), http.StatusInternalServerError, protocol.NeedFinalizedUpgrade)
	s.expect("admin", httpRequest("POST /v1/actors/tally/a/Get", `""`), http.StatusOK, `"0"`)
	_, err := tallyGet.CallTogether(within(t, patience), s.dial("admin"), []string{"a", "b"}, nil)
	if !strings.Contains(fmt.Sprint(err), protocol.NeedFinalizedUpgrade) {
		t.Errorf("a read of one moment: %v", err)
	}
}
