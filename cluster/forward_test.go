package cluster

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

type scanText = *wrapperspb.StringValue

var (
	// scanFetch forwards to the scan that its request names.
	scanFetch = actors.NewCommand[scanText, scanText]("desk", "Fetch")
	scanRead  = actors.NewInternalCommand[*emptypb.Empty, scanText]("scan", "Read")
	// scanFlow calls the desk with its own ID, and returns a hash of the reply.
	scanFlow = workflow.New[scanText, scanText]("scanflow")
)

// scanOf returns the nth reply of a scan. It has the marker of erased data, which is in no state and no request.
func scanOf(n int64) string { return fmt.Sprint(n, strings.Repeat(marker, 900<<10/len(marker))) }

func hashOfScan(text string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(text))) }

func scanBehaviors() []*actors.Behavior {
	type countTx = *actors.Tx[*wrapperspb.Int64Value]
	return []*actors.Behavior{
		actors.Define("desk", actors.On(scanFetch, func(tx countTx, scan scanText) (scanText, error) {
			tx.State.Value++
			return scanRead.Forward(tx, scan.GetValue(), &emptypb.Empty{})
		})),
		actors.Define("scan", actors.On(scanRead, func(tx countTx, _ *emptypb.Empty) (scanText, error) {
			tx.State.Value++
			return wrapperspb.String(scanOf(tx.State.GetValue())), nil
		})),
		workflow.Define(scanFlow, func(r *workflow.Run, scan scanText) (scanText, error) {
			reply, err := workflow.Call(r, "fetch", scanFetch, r.ID(), scan).Get()
			return wrapperspb.String(hashOfScan(reply.GetValue())), err
		}),
	}
}

// keyInGroup returns a key of a kind whose partition is in a certain group.
func keyInGroup(e *eraser, kind string, wanted func(group uint64) bool) (key string, group uint64) {
	for i := range 1000 {
		key = strconv.Itoa(i)
		group = ring.GroupOf(e.Node("n1").engine.Table(), ring.Partition(kind, key, uint32(e.cfg.Partitions)))
		if wanted(group) {
			return key, group
		}
	}
	e.t.Fatalf("no %s is in such a group", kind)
	return "", 0
}

// postOnce sends a request with an idempotency key to a node.
func (e *eraser) postOnce(node, path, body, key string, want int, into any) {
	e.t.Helper()
	req, err := http.NewRequestWithContext(e.t.Context(), http.MethodPost, "http://"+e.Node(node).Addr()+path, strings.NewReader(body))
	e.must(err)
	req.Header.Set("Idempotency-Key", key)
	resp, err := http.DefaultClient.Do(req)
	e.must(err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	e.must(err)
	if resp.StatusCode != want {
		e.t.Fatalf("POST %s: status %d, want %d: %.300s", path, resp.StatusCode, want, text)
	}
	e.must(json.Unmarshal(text, into))
}

// A large reply of an internal command reaches every sort of caller, until its actor is erased.
func TestForwardedReplyLastsUntilItsErasure(t *testing.T) {
	inVirtualTime(t, testForwardedReplyLastsUntilItsErasure)
}

func testForwardedReplyLastsUntilItsErasure(t *testing.T) {
	e := startEraser(t, 3, func(cfg *Config) {
		cfg.Behaviors = scanBehaviors()
		cfg.Partitions = 4
	})
	ctx := within(t, patience)
	link, err := client.Dial(ctx, e.Addrs())
	e.must(err)
	defer link.Close()
	scan, home := keyInGroup(e, "scan", func(uint64) bool { return true })
	near, _ := keyInGroup(e, "desk", func(group uint64) bool { return group == home })
	far, _ := keyInGroup(e, "desk", func(group uint64) bool { return group != home })
	request := wrapperspb.String(scan)
	body := strconv.Quote(scan)
	fetchPath := func(desk string) string { return "/v1/actors/desk/" + desk + "/Fetch" }
	outcomeOf := func(desk, key string) (view apitypes.OutcomeView) {
		e.postOnce("n3", "/v1/outcome/desk/"+desk+"?method=Fetch", "", key, http.StatusOK, &view)
		return view
	}
	check := func(what, got string, n int64) {
		t.Helper()
		if want := scanOf(n); got != want {
			t.Errorf("%s: got %.30q with %d bytes, want %.30q with %d", what, got, len(got), want, len(want))
		}
	}

	// The first call goes over HTTP for one desk, and over a link for the other. All later ones are retries.
	var text string
	e.postOnce("n1", fetchPath(far), body, "once", http.StatusOK, &text)
	check("the call over HTTP", text, 1)
	for i, desk := range []string{far, near} {
		n := int64(i + 1)
		reply, err := scanFetch.Call(ctx, link, desk, request, actors.Idempotent("once"))
		e.must(err)
		check("the Go client", reply.GetValue(), n)
		e.postOnce("n2", fetchPath(desk), body, "once", http.StatusOK, &text)
		check("the retry over HTTP", text, n)
		e.must(json.Unmarshal(outcomeOf(desk, "once").Reply, &text))
		check("the outcome", text, n)
	}

	// A run keeps the reply in its own journal, so it must be erased too.
	hash, err := scanFlow.Execute(ctx, link, "run", request)
	if err != nil || hash.GetValue() != hashOfScan(scanOf(3)) {
		t.Errorf("the workflow got a reply with the hash %q: %v", hash.GetValue(), err)
	}
	e.request(http.MethodPost, protocol.ErasuresPath, `{"kind":"scanflow","key":"run"}`, http.StatusOK, nil)
	e.awaitPending()
	for _, node := range e.Names() {
		if len(e.found(node)) == 0 {
			t.Fatalf("before the scan's erasure, no file of %s has the reply", node)
		}
	}

	e.request(http.MethodPost, protocol.ErasuresPath, fmt.Sprintf(`{"kind":"scan","key":%q}`, scan), http.StatusOK, nil)
	e.awaitPending()
	for _, desk := range []string{far, near} {
		var missing *actors.Error
		_, err := scanFetch.Call(ctx, link, desk, request, actors.Idempotent("once"))
		if !errors.As(err, &missing) || !missing.Committed || !strings.Contains(missing.Message, errtext.ReplyErased.String()) {
			t.Errorf("the Go client's retry after the erasure: %v", err)
		}
		var problem apitypes.Problem
		e.postOnce("n2", fetchPath(desk), body, "once", http.StatusGatewayTimeout, &problem)
		if !problem.Committed || !strings.Contains(problem.Message, errtext.ReplyErased.String()) {
			t.Errorf("the retry over HTTP after the erasure: %+v", problem)
		}
		if view := outcomeOf(desk, "once"); view.State != "committed" || view.Reply != nil || !strings.Contains(view.Note, "erased") {
			t.Errorf("the outcome after the erasure: %.300s", fmt.Sprintf("%+v", view))
		}
		if count, _, err := actors.Inspect[*wrapperspb.Int64Value](ctx, link, "desk", desk); err != nil || count.GetValue() != 1 {
			t.Errorf("desk/%s has run %d times: %v", desk, count.GetValue(), err)
		}
	}
	e.checkFiles()
}
