package cluster

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

var (
	narrator = workflow.New[diaryText, diaryText]("narrator")
	narrate  = actors.NewTask[diaryText, diaryText]("narrator", "Narrate")
)

// narratorBehavior reports each word from a channel, until the channel is closed.
func narratorBehavior(words <-chan string) *actors.Behavior {
	run := func(r *workflow.Run, in diaryText) (diaryText, error) {
		return workflow.Task(r, "story", narrate, in).Get()
	}
	return workflow.Define(narrator, run, workflow.Progress[diaryText](narrate),
		actors.Do(narrate, func(ctx context.Context, in diaryText) (diaryText, error) {
			for {
				select {
				case <-ctx.Done():
					return nil, ctx.Err()
				case word, ok := <-words:
					if !ok {
						return in, nil
					}
					if err := actors.Report(ctx, wrapperspb.String(word)); err != nil {
						return nil, err
					}
				}
			}
		}))
}

func TestProgressInAllProtocols(t *testing.T) {
	inVirtualTime(t, testProgressInAllProtocols)
}

func testProgressInAllProtocols(t *testing.T) {
	const at = "GET /v1/workflows/narrator/a"
	words := make(chan string, 1)
	s := startSite(t, 1, func(cfg *Config) { cfg.Behaviors = append(cfg.Behaviors, narratorBehavior(words)) })
	client := s.dial("admin")
	s.startNarrator()
	user, err := ticket.Issue("admin", ticket.Ticket{
		Actor: actors.ActorID{Kind: "narrator", Key: "a"}, Methods: []string{"ReadProgress"}, Subject: "alice",
	})
	s.must(err)
	s.expect(user, httpRequest(at+"/timeline", ""), http.StatusForbidden, "Timeline")
	events := s.open("", httpRequest(at+"/progress?ticket="+user, ""))
	rpc := s.open(user, streamRequest(workflowService+"FollowProgress", `{"kind":"narrator","id":"a"}`))
	words <- "word1"
	count := 0
	for report, err := range narrator.Progress(within(t, patience), client, "a", 0) {
		s.must(err)
		count++
		word := fmt.Sprintf(`"word%d"`, count)
		event := events.next()
		message := rpc.next()
		if report.GetNumber() != uint64(count) || !strings.Contains(event, fmt.Sprintf("id: %d\n", count)) ||
			!strings.Contains(event, word) || !strings.Contains(message, word) {
			t.Errorf("report %d is %v, the event %q, and the message %q", count, report, event, message)
		}
		if count < 3 {
			words <- fmt.Sprint("word", count+1)
		} else {
			close(words)
		}
	}
	end := events.rest()
	if rpcEnd := rpc.next(); count != 3 || end != "event: done\ndata: {}\n\n" || rpcEnd != "{}" {
		t.Errorf("after %d reports, the events end with %q, and the RPC with %q", count, end, rpcEnd)
	}
	s.expect(user, httpRequest(at+"/progress?after=0&last=1", "", "Last-Event-ID", "1"), http.StatusOK, "id: 2\n")
	s.expect(user, httpRequest(at+"/progress?last=1", ""), http.StatusOK, "id: 3\n")
	s.expect(user, httpRequest(at+"/progress?after=4", ""), http.StatusUnprocessableEntity, workflow.CodeNoReport)
	s.expect(user, httpRequest(at+"/progress?after=x", ""), http.StatusBadRequest, "not the number of a report")
}

// A stream changes its live query with each page. The end of its ticket must reach the newest one.
func TestProgressEndsWithItsTicket(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testProgressEndsWithItsTicket)
}

func testProgressEndsWithItsTicket(t *testing.T) {
	words := make(chan string, 1)
	s := startSite(t, 1, func(cfg *Config) { cfg.Behaviors = append(cfg.Behaviors, narratorBehavior(words)) })
	words <- "word"
	s.startNarrator()
	for _, err := range narrator.Progress(within(t, patience), s.Nodes()[0].Client(), "a", 0) {
		s.must(err)
		break
	}
	user, err := ticket.Issue("admin", ticket.Ticket{
		Actor: actors.ActorID{Kind: "narrator", Key: "a"}, Methods: []string{"ReadProgress"}, Subject: "alice", Lifetime: 3 * time.Second,
	})
	s.must(err)
	if text := s.open(user, httpRequest("GET /v1/workflows/narrator/a/progress", "")).rest(); !strings.Contains(text, "expired") {
		t.Errorf("the stream is %q", text)
	}
}

func (s *site) startNarrator() {
	s.t.Helper()
	_, err := narrator.Start(within(s.t, patience), s.Nodes()[0].Client(), "a", wrapperspb.String("in"))
	s.must(err)
}

// The page has the run's result, and a step with a request, a compensation and a result, all of the largest size. So is
// the input of the second round.
func TestLargestTimelinePagePassesAllProtocols(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testLargestTimelinePagePassesAllProtocols)
}

func testLargestTimelinePagePassesAllProtocols(t *testing.T) {
	large := wrapperspb.String(strings.Repeat("x", workflow.MessageBytesMax-8))
	run := func(r *workflow.Run, in diaryText) (diaryText, error) {
		if in.GetValue() == "in" {
			return narrator.Continue(r, large)
		}
		return workflow.Task(r, "large", narrate, in, workflow.UndoTask(narrate, in)).Get()
	}
	s := startSite(t, 2, func(cfg *Config) {
		echo := actors.Do(narrate, func(_ context.Context, in diaryText) (diaryText, error) { return in, nil })
		cfg.Behaviors = append(cfg.Behaviors, workflow.Define(narrator, run, echo))
	})
	const least = 5 * (workflow.MessageBytesMax - 8)
	client := s.dial("admin")
	s.startNarrator()
	_, err := narrator.Wait(within(t, patience), client, "a")
	s.must(err)
	if page, err := narrator.Timeline(within(t, patience), client, "a"); proto.Size(page) < least {
		t.Errorf("the link has passed %d bytes, %v", proto.Size(page), err)
	}
	for node, addr := range s.Addrs() { // one of them forwards
		if status, text := s.do("admin", siteRequest{line: "GET /v1/workflows/narrator/a/timeline", node: node}); len(text) < least {
			t.Errorf("HTTP has passed %d %.500s", status, text)
		}
		conn, err := dialGRPC(addr)
		s.must(err)
		ctx := metadata.AppendToOutgoingContext(within(t, patience), "authorization", "Bearer admin")
		page := &runpb.Timeline{}
		request := &runpb.GetTimelineRequest{Kind: "narrator", Id: "a"}
		if err := conn.Invoke(ctx, workflowService+"GetTimeline", request,
			page, grpc.MaxCallRecvMsgSize(11<<20)); proto.Size(page) < least {
			t.Errorf("gRPC has passed %d bytes, %v", proto.Size(page), err)
		}
		s.must(conn.Close())
	}
}
