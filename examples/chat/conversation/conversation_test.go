package conversation_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
)

const key = "ann/1"

// chat is a world whose model answers "one two three ".
type chat struct {
	*actorstest.World
	t *testing.T
	// breaks is how many more attempts fail after one word.
	breaks int
	// prompt is the last one that the model got.
	prompt []string
}

func newChat(t *testing.T) *chat {
	c := &chat{t: t}
	c.World = actorstest.New(t, conversation.Behaviors(func(_ context.Context, p *pb.Prompt, emit func(string) error) error {
		c.prompt = nil
		for _, m := range p.Messages {
			c.prompt = append(c.prompt, m.Role+": "+m.Content)
		}
		_, written := split(p)
		for _, word := range []string{"one ", "two ", "three "}[len(strings.Fields(written)):] {
			if err := emit(word); err != nil {
				return err
			}
			if c.breaks > 0 {
				c.breaks--
				return errors.New("the key sk-secret is over its quota")
			}
		}
		return nil
	})...)
	return c
}

// split returns a prompt's question, and the part of its answer that is written.
func split(p *pb.Prompt) (question, written string) {
	last := len(p.Messages) - 1
	if p.Messages[last].Role == "assistant" {
		return p.Messages[last-1].Content, p.Messages[last].Content
	}
	return p.Messages[last].Content, ""
}

// must fails the test if a call did.
func (c *chat) must(_ any, err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *chat) ask(question string, options ...actors.CommandOption) (*pb.ExchangeRef, error) {
	return conversation.Ask.Call(c.t.Context(), c, key, &pb.AskRequest{Question: question}, options...)
}

func (c *chat) read(from uint32) []*pb.Exchange {
	c.t.Helper()
	reply, err := conversation.Read.Call(c.t.Context(), c, key, &pb.ReadRequest{From: from})
	c.must(reply, err)
	return reply.Exchanges
}

// expect checks the newest exchange, and returns it.
func (c *chat) expect(status pb.Status, answer string) *pb.Exchange {
	c.t.Helper()
	all := c.read(1)
	x := all[len(all)-1]
	if x.Status != status || x.Answer != answer {
		c.t.Fatalf("got %v, want %v with %q", x, status, answer)
	}
	return x
}

func TestAnswerResumesAfterACrash(t *testing.T) {
	c := newChat(t)
	c.must(c.ask("Count."))
	c.InterruptTask(c.Tasks()[0], 2)
	c.expect(pb.Status_STATUS_ANSWERING, "one two ")
	c.RunTasks()
	c.expect(pb.Status_STATUS_COMPLETE, "one two three ")
	if want := []string{"user: Count.", "assistant: one two "}; !slices.Equal(c.prompt, want) {
		t.Errorf("the second prompt is %q, want %q", c.prompt, want)
	}
}

func TestRetriesThenFailure(t *testing.T) {
	c := newChat(t)
	c.breaks = 3
	c.must(c.ask("Count."))
	for i, answer := range []string{"one ", "one two "} {
		c.RunTask(c.Tasks()[0])
		if x := c.expect(pb.Status_STATUS_RETRYING, answer); int(x.Attempt) != i+1 {
			t.Errorf("attempt %d is shown as %d", i+1, x.Attempt)
		}
	}
	c.RunTasks()
	if x := c.expect(pb.Status_STATUS_FAILED, "one two three "); x.Failure != actors.FailureError ||
		strings.Contains(x.String(), "secret") {
		t.Errorf("the user sees %v", x)
	}

	c.must(conversation.Retry.Call(t.Context(), c, key, &pb.ExchangeRef{Number: 1}))
	c.expect(pb.Status_STATUS_ANSWERING, "")
	c.RunTasks()
	c.expect(pb.Status_STATUS_COMPLETE, "one two three ")
}

func TestStop(t *testing.T) {
	c := newChat(t)
	first := &pb.ExchangeRef{Number: 1}
	c.must(c.ask("Count."))
	c.InterruptTask(c.Tasks()[0], 1)
	c.must(conversation.Stop.Call(t.Context(), c, key, first))
	c.RunTasks()
	c.expect(pb.Status_STATUS_STOPPED, "one ")

	c.must(c.ask("Again."))
	c.must(conversation.Stop.Call(t.Context(), c, key, first)) // late, and without effect
	c.RunTasks()
	c.must(conversation.Stop.Call(t.Context(), c, key, &pb.ExchangeRef{Number: 2}))
	c.expect(pb.Status_STATUS_COMPLETE, "one two three ")
}

func TestDeletionDuringAnAnswer(t *testing.T) {
	c := newChat(t)
	c.must(c.ask("Count."))
	task := c.Tasks()[0]
	c.must(nil, c.DeleteActor(t.Context(), task.Actor))
	c.RunTasks()
	if n, _ := c.CountActors(t.Context(), conversation.Kind, ""); n != 0 || task.Attempts != 1 {
		t.Errorf("%d conversations exist after %d attempts", n, task.Attempts)
	}
}

func TestRepeatedQuestionIsAskedOnce(t *testing.T) {
	c := newChat(t)
	for range 2 {
		c.must(c.ask("Count.", actors.Idempotent("k")))
		c.RunTasks()
	}
	if got := c.read(1); len(got) != 1 {
		t.Errorf("exchanges: %v", got)
	}
}

func TestRejections(t *testing.T) {
	c := newChat(t)
	rejected := func(code string) func(any, error) {
		return func(_ any, err error) {
			t.Helper()
			if actors.RejectionOf(err).GetCode() != code {
				t.Errorf("got %v, want %s", err, code)
			}
		}
	}
	retry := func(number uint32) (*pb.Empty, error) {
		return conversation.Retry.Call(t.Context(), c, key, &pb.ExchangeRef{Number: number})
	}
	rejected("bad_question")(c.ask(" \n"))
	rejected("bad_question")(c.ask(strings.Repeat("x", 8<<10+1)))
	rejected("not_retryable")(retry(0))
	c.must(c.ask("Count."))
	rejected("busy")(c.ask("Faster."))
	rejected("not_retryable")(retry(1))
	c.RunTasks()
	rejected("not_retryable")(retry(1))
	c.must(c.ask("Again."))
	c.must(conversation.Stop.Call(t.Context(), c, key, &pb.ExchangeRef{Number: 2}))
	rejected("not_retryable")(retry(1))
}

// The largest questions and endless answers stay within the limits of turns and replies.
func TestLongConversation(t *testing.T) {
	var messages int
	c := &chat{
		t: t,
		World: actorstest.New(t, conversation.Behaviors(func(_ context.Context, p *pb.Prompt, emit func(string) error) (err error) {
			for messages = len(p.Messages); err == nil; {
				err = emit(strings.Repeat("a", 16<<10))
			}
			return err
		})...),
	}
	for range 22 {
		c.must(c.ask(strings.Repeat("q", 8<<10)))
		c.RunTasks()
	}
	first := c.read(1)
	rest := c.read(20)
	if len(first) != 20 || len(rest) != 3 || messages != 19 {
		t.Fatalf("pages of %d and %d exchanges, and a prompt of %d messages", len(first), len(rest), messages)
	}
	if x := rest[2]; x.Number != 22 || x.Failure != "too_long" || len(x.Answer) != 32<<10 {
		t.Errorf("exchange %d has %d bytes and the failure %q", x.Number, len(x.Answer), x.Failure)
	}
}

func TestInboxListsOwnConversations(t *testing.T) {
	c := newChat(t)
	for _, q := range [][2]string{{"ann/1", "Two\n lines"}, {"bob/1", "Mine"}, {"ann/2", strings.Repeat("é", 70)}, {"ann/1", "No title"}} {
		c.must(conversation.Ask.Call(t.Context(), c, q[0], &pb.AskRequest{Question: q[1]}))
		c.RunTasks()
		c.Settle()
	}
	list, err := conversation.List.Call(t.Context(), c, "ann", &pb.Empty{})
	c.must(list, err)
	var got []string
	for _, e := range list.Entries {
		got = append(got, fmt.Sprint(e.Id, " ", e.Title))
	}
	if want := []string{"2 " + strings.Repeat("é", 60), "1 Two lines"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWindowsSeeEachOther(t *testing.T) {
	c := newChat(t)
	inbox := actors.ActorID{Kind: conversation.InboxKind, Key: "ann"}
	laptop, _ := c.Join(inbox, actors.Caller{Name: "ann"}, nil)
	phone, _ := c.Join(inbox, actors.Caller{Name: "ann"}, nil)
	c.must(nil, phone.Broadcast("Typing", &pb.Typing{Id: "1"}))
	if heard := laptop.Heard(); len(heard) != 1 || heard[0].Member != phone.ID() {
		t.Errorf("the laptop heard %v", heard)
	}
	phone.Leave()
	if got, err := conversation.Windows.Call(t.Context(), c, "ann", nil); got.GetCount() != 1 {
		t.Errorf("got %v, %v; want one window", got, err)
	}
}
