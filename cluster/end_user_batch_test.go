package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

const (
	batchRoute       = "POST /v1/batch"
	batchInvokeRoute = "POST /ringmaster.batch.BatchService/Invoke"
	batchStreamRoute = "POST /ringmaster.batch.BatchService/Stream"
)

// batchRoute sends calls for other users' actors together with some for her own.
func (w *walk) batchRoute(route string) {
	calls := []*batchpb.Call{{Kind: "diar", Key: "alice", Method: "Read"}, {Kind: "ring", Key: "table", Method: "Read"}}
	for _, key := range append([]string{""}, othersKeys...) {
		calls = append(calls, &batchpb.Call{Kind: "diary", Key: key, Method: "Read"},
			&batchpb.Call{Kind: "diary", Key: key, Method: "Write"},
			&batchpb.Call{Kind: "diary", Key: key, Delete: true})
	}
	calls = append(calls, &batchpb.Call{Kind: "diary", Key: "alice", Method: "Read"},
		&batchpb.Call{Kind: "diary", Key: "alice", Method: "Write"})
	for i, c := range calls {
		c.Id = uint64(i)
	}
	results := w.batchResults(route, calls)
	if len(results) != len(calls) {
		w.t.Errorf("%s: %d results for %d calls", route, len(results), len(calls))
	}
	for _, r := range results {
		c := calls[r.GetId()]
		want := "forbidden"
		if c.GetKind() == "diary" && c.GetKey() == "alice" && strings.Contains(w.kinds, "diary") {
			want = ""
		}
		w.inspect(route, r.String())
		if r.GetError().GetCode() != want || strings.Contains(r.String(), "product") {
			w.t.Errorf("%s: %v: %v", route, c, r)
		}
	}
}

func (w *walk) batchResults(route string, calls []*batchpb.Call) (results []*batchpb.Result) {
	if route == batchStreamRoute {
		return w.streamResults(calls)
	}
	body, err := json.Marshal(map[string]any{"calls": calls})
	w.must(err)
	text := strings.NewReplacer(`"method"`, `"request":"","method"`).Replace(string(body))
	if route == batchInvokeRoute {
		text = string(body)
	}
	var response struct {
		Results []struct{ Error *batchpb.Error }
	}
	text = w.open(w.token, httpRequest(route, text, "Content-Type", "application/json")).rest()
	w.inspect(route, text)
	w.must(json.Unmarshal([]byte(text), &response))
	for i, r := range response.Results {
		results = append(results, &batchpb.Result{Id: uint64(i), Error: r.Error})
	}
	return results
}

func (w *walk) streamResults(calls []*batchpb.Call) (results []*batchpb.Result) {
	transport := &http.Transport{DialContext: sched.Dial, Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	address := fmt.Sprint("http://", w.Addrs()[0], strings.TrimPrefix(batchStreamRoute, "POST "))
	stream := connect.NewClient[batchpb.StreamRequest, batchpb.StreamResponse](&http.Client{Transport: transport},
		address).CallBidiStream(within(w.t, patience))
	defer stream.CloseResponse()
	stream.RequestHeader().Set("Authorization", "Bearer "+w.token)
	w.must(stream.Send(&batchpb.StreamRequest{Calls: calls}))
	w.must(stream.CloseRequest())
	for {
		message, err := stream.Receive()
		if err != nil {
			return results
		}
		results = append(results, message.GetResults()...)
	}
}
