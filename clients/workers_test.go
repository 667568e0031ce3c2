package clients_test

import (
	"io"
	"math"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// testWorker runs jobs whose text tells the worker what to do.
func (s *stage) testWorker(t *testing.T, name, address, program, script string) {
	ctx := limited(t)
	c, err := client.Dial(ctx, s.nodes.Addrs, client.WithToken(adminToken), client.WithTimeout(time.Minute))
	check(t, err)
	defer c.Close()
	var worker *exec.Cmd
	startWorker := func() {
		worker = s.command(ctx, program, script)
		worker.Stderr = t.Output()
		check(t, worker.Start())
	}
	start := func(text string) string {
		_, err := job.Start(ctx, c, name+"/"+text, &statepb.Leaf{Text: text, Number: math.MaxInt64 - 1})
		check(t, err)
		return name + "/" + text
	}
	expect := func(id, text string, number int64) {
		t.Helper()
		if got, err := job.Wait(ctx, c, id); err != nil || got.GetText() != text || got.GetNumber() != number {
			t.Errorf("%s: got %v, %v, want %q and %d", id, got, err, text, number)
		}
	}
	// reports returns the first reports of a run.
	reports := func(id string, count int) (numbers []int64) {
		for report, err := range job.Progress(ctx, c, id, 0) {
			check(t, err)
			n := &wrapperspb.Int64Value{}
			check(t, report.GetMessage().UnmarshalTo(n))
			numbers = append(numbers, n.GetValue())
			if len(numbers) == count {
				break
			}
		}
		return numbers
	}

	// The task waits for a worker that is down.
	early := start("increment")
	startWorker()
	expect(early, "incremented", math.MaxInt64)

	resumed := start("resume")
	expect(resumed, "same ID", 3)
	if got := reports(resumed, 4); len(got) != 3 || got[0] != 1 || got[1] != 2 || got[2] != 3 {
		t.Errorf("the reports of two attempts: %v", got)
	}

	for text, want := range map[string]string{"permanent": "failed", "reject": "declined", "call": "overflow"} {
		_, err := job.Wait(ctx, c, start(text))
		if info, _ := job.Status(ctx, c, name+"/"+text); err == nil || info.GetFailure().GetCode() != want {
			t.Errorf("%s: got %v and %v, want the code %s", text, err, info.GetFailure(), want)
		}
	}

	canceled := start("wait")
	reports(canceled, 1)
	_, err = job.Cancel(ctx, c, canceled, &runpb.CancelRequest{})
	check(t, err)
	_, err = counter.Get.WaitUntil(ctx, c, canceled, &counterpb.GetRequest{}, func(n *counterpb.Count) bool { return n.GetValue() > 0 })
	check(t, err)

	killed := start("survive")
	reports(killed, 1)
	check(t, worker.Process.Kill())
	worker.Wait()
	startWorker()
	expect(killed, "survived", 1)

	testSignatures(t, "http://"+address)
	check(t, worker.Process.Signal(syscall.SIGTERM))
	check(t, worker.Wait())
}

// testSignatures sends requests that a worker must refuse.
func testSignatures(t *testing.T, url string) {
	const body = `{"id":"1","kind":"job","key":"k","task":"Node","label":"","attempt":1,"request":{}}`
	for want, sign := range map[string]func(http.Header){
		"timestamp is missing":     func(http.Header) {},
		"signature does not match": func(h http.Header) { webhook.NewSecret().Sign(h, "1", time.Now(), []byte(body)) },
		"more than 5 minutes":      func(h http.Header) { webhook.NewSecret().Sign(h, "1", time.Now().Add(-time.Hour), []byte(body)) },
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(body))
		check(t, err)
		request.Close = true
		sign(request.Header)
		response, err := http.DefaultClient.Do(request)
		check(t, err)
		text, _ := io.ReadAll(response.Body)
		response.Body.Close()
		if response.StatusCode != http.StatusUnauthorized || !strings.Contains(string(text), want) {
			t.Errorf("got %s %s, want %q", response.Status, text, want)
		}
	}
}
