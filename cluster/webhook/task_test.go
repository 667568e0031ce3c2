package webhook

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

type (
	number = *wrapperspb.Int64Value
	empty  = *emptypb.Empty
	notes  = *actors.Tx[*wrapperspb.StringValue]
)

var (
	begin      = actors.NewCommand[number, empty]("job", "Begin")
	progressed = actors.NewInternalCommand[number, empty]("job", "Progressed")
	finished   = actors.NewInternalCommand[number, empty]("job", "Finished")
	failed     = actors.NewInternalCommand[empty, empty]("job", "Failed")
	compute    = actors.NewTask[number, number]("job", "Compute")
)

// job notes what happens to its task, which has two attempts. With the request 0, no command takes the reports.
func job(w Worker, options ...actors.Option) *actors.Behavior {
	note := func(tx notes, format string, values ...any) (empty, error) {
		tx.State.Value += fmt.Sprintf("%d: ", tx.Task().Attempt) + fmt.Sprintf(format, values...) + "; "
		return nil, nil
	}
	return actors.Define("job", append(options,
		actors.On(begin, func(tx notes, n number) (empty, error) {
			options := []actors.TaskOption{actors.IfFailed(failed, nil), actors.Labeled("only")}
			if n.GetValue() != 0 {
				options = append(options, actors.OnProgress(progressed))
			}
			compute.Go(tx, n, finished, options...)
			return nil, nil
		}),
		actors.On(progressed, func(tx notes, n number) (empty, error) {
			if n.GetValue() < 0 {
				return nil, actors.Reject("negative", "a report is negative")
			}
			return note(tx, "report %d", n.GetValue())
		}),
		actors.On(finished, func(tx notes, n number) (empty, error) { return note(tx, "result %d", n.GetValue()) }),
		actors.On(failed, func(tx notes, _ empty) (empty, error) {
			return note(tx, "%s %s", tx.Failure().GetCode(), tx.Failure().GetMessage())
		}),
		Do(compute, actors.TaskPolicy{MaxAttempts: 2}, w),
	)...)
}

// runJob returns the notes of a job after the end of its task.
func runJob(t *testing.T, w *actorstest.World, request int64) string {
	t.Helper()
	if _, err := begin.Call(t.Context(), w, "a/1", wrapperspb.Int64(request)); err != nil {
		t.Fatal(err)
	}
	w.RunTasks()
	state, _, err := actors.Inspect[*wrapperspb.StringValue](t.Context(), w, "job", "a/1")
	if err != nil {
		t.Fatal(err)
	}
	return state.GetValue()
}

// mockWorker serves a handler that writes lines.
func mockWorker(t *testing.T, serve http.HandlerFunc) Worker {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", linesContentType)
		serve(w, r)
	}))
	t.Cleanup(s.Close)
	return Worker{URL: s.URL + "/hidden?hidden", Secret: NewSecret().Text()}
}

func lines(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, text) }
}

// hang sends some text, and waits until the node closes the connection.
func hang(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		if text != "" {
			io.WriteString(w, text)
			http.NewResponseController(w).Flush()
		}
		<-r.Context().Done()
	}
}

func TestResponsesOfWorkers(t *testing.T) {
	for name, test := range map[string]struct {
		serve   http.HandlerFunc
		silence time.Duration
		want    string
	}{
		"result": {
			serve: lines("\n{\"report\":1}\r\n\n{\"result\":\"9007199254740993\"}\n"),
			want:  "1: report 1; 1: result 9007199254740993; ",
		},
		"error":      {serve: lines(`{"error":{"message":"busy"}}` + "\n"), want: "2: failed W: busy; "},
		"permanent":  {serve: lines(`{"error":{"message":"never","permanent":true}}` + "\n"), want: "1: failed W: never; "},
		"rejection":  {serve: lines(`{"error":{"message":"no money","code":"declined"}}` + "\n"), want: "1: declined no money; "},
		"number":     {serve: lines(`{"error":{"message":"no money","code":402}}` + "\n"), want: "1: 402 no money; "},
		"null code":  {serve: lines(`{"error":{"message":"busy","code":null}}` + "\n"), want: "2: failed W: busy; "},
		"bad report": {serve: hang(`{"report":-1}` + "\n"), want: "1: negative a report is negative; "},
		"cut line":   {serve: lines(`{"report":1}` + "\n" + `{"result":12}`), want: "2: report 1; 2: failed W: the response ended"},
		"cut connection": {
			serve: func(w http.ResponseWriter, _ *http.Request) {
				io.WriteString(w, `{"result":1`)
				http.NewResponseController(w).Flush()
				panic(http.ErrAbortHandler)
			},
			want: "2: failed W: the response ended before the result",
		},
		"open after the result": {serve: hang(`{"result":1}` + "\n"), want: "1: result 1; "},
		"no headers":            {serve: hang(""), silence: time.Millisecond, want: "2: failed W: it sent nothing for 1ms"},
		"silent body":           {serve: hang("\n"), silence: 50 * time.Millisecond, want: "2: failed W: it sent nothing for 50ms"},
		"wrong type":            {serve: lines(`{"result":{"a":1}}` + "\n"), want: "2: failed W: the result is not a google.protobuf"},
		"no field":              {serve: lines("{}\n"), want: "2: failed W: a line of the response has neither"},
		"not JSON":              {serve: lines("Traceback\n"), want: "2: failed W: a line of the response is malformed"},
		"endless line":          {serve: lines(strings.Repeat(" ", lineBytesMax+1)), want: "2: failed W: a line of the response exceeds"},
		"refusal": {
			serve: func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(http.StatusUnauthorized)
				io.WriteString(w, `{"error":{"message":"wrong secret","permanent":true}}`+"\n")
			},
			want: "2: failed W: status 401: wrong secret; ",
		},
		"proxy": {
			serve: func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "hidden", http.StatusBadGateway) },
			want:  "2: failed W: the response has the status 502",
		},
		"redirect": {
			serve: func(w http.ResponseWriter, r *http.Request) {
				w.Header().Del("Content-Type")
				http.Redirect(w, r, "/other", http.StatusTemporaryRedirect)
			},
			want: "2: failed W: the response has the status 307",
		},
	} {
		t.Run(name, func(t *testing.T) {
			worker := mockWorker(t, test.serve)
			worker.Silence = test.silence
			host := strings.Split(worker.URL, "/")[2]
			got := strings.ReplaceAll(runJob(t, actorstest.New(t, job(worker)), 1), "worker "+host, "W")
			if !strings.Contains(got, test.want) || strings.Contains(got, "hidden") {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}

func TestAttemptsAreSignedAndResume(t *testing.T) {
	var worker Worker
	requests := make(chan taskRequest, 2)
	worker = mockWorker(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		secret, err := ParseSecret(worker.Secret)
		var request taskRequest
		err = cmp.Or(err, json.Unmarshal(body, &request))
		if err != nil || r.Header.Get(headerSignature) != secret.signature(r.Header, body) {
			t.Errorf("the request %s, with the headers %v: %v", body, r.Header, err)
		}
		requests <- request
		io.WriteString(w, map[int]string{1: `{"report":7}`, 2: `{"result":8}`}[request.Attempt]+"\n")
	})
	if got := runJob(t, actorstest.New(t, job(worker, actors.Reports[number](compute))), 0); got != "2: result 8; " {
		t.Fatalf("got %q", got)
	}
	first, second := <-requests, <-requests
	got, _ := json.Marshal(second)
	want := `{"id":"` + first.ID + `","kind":"job","key":"a/1","task":"Compute","label":"only","attempt":2,"request":"0","last_report":"7"}`
	if string(got) != want || first.ID == "" || first.LastReport != nil {
		t.Errorf("got %+v, then %s", first, got)
	}
	if got := runJob(t, actorstest.New(t, job(mockWorker(t, lines("{\"report\":7}\n")))), 0); !strings.Contains(got, "add actors.Reports") {
		t.Errorf("without a type of reports: %q", got)
	}
}

func TestEndOfTheContextClosesTheConnection(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	closed := make(chan struct{})
	worker := mockWorker(t, func(w http.ResponseWriter, r *http.Request) {
		defer close(closed)
		cancel()
		hang("\n")(w, r)
	})
	if err := worker.run(ctx, wrapperspb.Int64(1), wrapperspb.Int64(0)); err == nil {
		t.Error("the attempt succeeded")
	}
	<-closed
}

func TestMissingSettingsAreRetried(t *testing.T) {
	down := httptest.NewServer(nil)
	down.Close()
	secret := NewSecret().Text()
	for worker, want := range map[Worker]string{
		{Secret: secret}:                             "2: failed the worker's URL is missing",
		{URL: "localhost:8080", Secret: secret}:      "2: failed the worker's URL is missing or invalid",
		{URL: down.URL}:                              "2: failed the worker's secret is missing",
		{URL: " " + down.URL + "\n", Secret: secret}: "2: failed worker " + down.Listener.Addr().String() + ": dial tcp",
	} {
		if got := runJob(t, actorstest.New(t, job(worker)), 1); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestFakeReplacesAWorker(t *testing.T) {
	var requests atomic.Int32
	w := actorstest.New(t, job(mockWorker(t, func(http.ResponseWriter, *http.Request) { requests.Add(1) })))
	actorstest.Fake(w, compute, func(_ context.Context, n number) (number, error) { return wrapperspb.Int64(2 * n.GetValue()), nil })
	if got := runJob(t, w, 21); got != "1: result 42; " || requests.Load() != 0 {
		t.Errorf("got %q after %d requests", got, requests.Load())
	}
}
