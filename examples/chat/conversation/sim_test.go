package conversation_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// Users ask, stop and try again while nodes crash, links break and the model fails. Each question
// gets exactly one complete answer, and no follower ever sees a word twice or misses one.
func TestEachQuestionGetsOneAnswer(t *testing.T) {
	testkit.Slow(t)
	sim.EachSeed(t, 3, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = conversation.Behaviors(unreliableModel)
		answered := 0
		sim.Test(t, cfg, func(w *sim.World) {
			for i := range 4 {
				u := &user{name: fmt.Sprint("user", i)}
				w.Go(func(c *sim.Client) {
					if err := u.chat(c); err != nil {
						w.Fail("conversation/%s: %v", u.key(), err)
					}
					answered += u.answered
				})
				w.Finally("each question of "+u.name+" has one answer", u.check)
			}
			w.Sleep(time.Minute)
		})
		if answered < 8 {
			t.Errorf("%d answers are too few to prove anything", answered)
		}
	})
}

// answerTo has words that differ from each other, and from those of other answers.
func answerTo(question string) string {
	var answer strings.Builder
	for i := range 8 {
		fmt.Fprintf(&answer, "%s-%d ", question, i)
	}
	return answer.String()
}

// unreliableModel is down for one task in eight, and breaks the first stream of every fifth question.
func unreliableModel(ctx context.Context, p *pb.Prompt, emit func(string) error) error {
	if id := actors.RunningTask(ctx).ID; strings.ContainsAny(id[len(id)-1:], "08") {
		return errors.New("overloaded")
	}
	question, written := split(p)
	for i, word := range strings.Fields(answerTo(question))[len(strings.Fields(written)):] {
		if i == 3 && written == "" && strings.ContainsAny(question[len(question)-1:], "27") {
			return errors.New("connection reset")
		}
		if err := sim.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
		if err := emit(word + " "); err != nil {
			return err
		}
	}
	return nil
}

// user has one conversation.
type user struct {
	name string
	// asked counts the acknowledged questions, answered the complete answers that the user saw.
	asked, answered int
}

func (u *user) key() string { return u.name + "/1" }

func (u *user) question(number int) string { return fmt.Sprintf("%s.%d", u.name, number) }

// chat asks one question after the other, as the page does: it repeats a question under one key
// until it is acknowledged, and follows the answer.
func (u *user) chat(c *sim.Client) error {
	for ; c.Running(); c.Think() {
		if u.asked > u.answered {
			if err := u.follow(c); err != nil {
				return err
			}
			continue
		}
		question := u.question(u.asked + 1)
		_, err := conversation.Ask.Call(c.Context(), c, u.key(), &pb.AskRequest{Question: question}, actors.Idempotent(question))
		if actors.RejectionOf(err) != nil {
			return err
		}
		if err == nil {
			u.asked++
		}
	}
	return nil
}

// follow watches the newest answer until it ends, or the user stops it. Errors of calls don't matter:
// the next round reads what happened.
func (u *user) follow(c *sim.Client) error {
	ref := &pb.ExchangeRef{Number: uint32(u.asked)}
	want := answerTo(u.question(u.asked))
	seen := ""
	for reply, err := range conversation.Read.Live(c.Context(), c, u.key(), &pb.ReadRequest{From: ref.Number}) {
		if err != nil {
			break
		}
		if len(reply.Exchanges) != 1 || !strings.HasPrefix(want, reply.Exchanges[0].Answer) || len(reply.Exchanges[0].Answer) < len(seen) {
			return fmt.Errorf("a follower of answer %d sees %v after %q", u.asked, reply, seen)
		}
		seen = reply.Exchanges[0].Answer
		switch status := reply.Exchanges[0].Status; {
		case status == pb.Status_STATUS_COMPLETE:
			u.answered++
			return nil
		case status == pb.Status_STATUS_STOPPED || status == pb.Status_STATUS_FAILED:
			conversation.Retry.Call(c.Context(), c, u.key(), ref)
			return nil
		case c.Rand().IntN(40) == 0:
			conversation.Stop.Call(c.Context(), c, u.key(), ref)
			return nil
		}
	}
	return nil
}

// check reads the whole conversation. When the run ends, its last question may be unacknowledged, and
// its last answer stopped or failed.
func (u *user) check(c *sim.Client) error {
	found := 0
	for more := true; more; {
		page, err := conversation.Read.Call(c.Context(), c, u.key(), &pb.ReadRequest{From: uint32(found + 1)})
		if err != nil {
			return err
		}
		more = len(page.Exchanges) > 0
		for _, x := range page.Exchanges {
			found++
			want := answerTo(x.Question)
			complete := x.Status == pb.Status_STATUS_COMPLETE && x.Answer == want
			abandoned := found > u.answered && strings.HasPrefix(want, x.Answer) &&
				(x.Status == pb.Status_STATUS_STOPPED || x.Status == pb.Status_STATUS_FAILED)
			if x.Question != u.question(found) || (!complete && !abandoned) {
				return fmt.Errorf("exchange %d of conversation/%s is %v", found, u.key(), x)
			}
		}
	}
	if found < u.asked || found > u.answered+1 {
		return fmt.Errorf("conversation/%s has %d exchanges after %d questions", u.key(), found, u.asked)
	}
	list, err := conversation.List.Call(c.Context(), c, u.name, &pb.Empty{})
	if err == nil && len(list.Entries) != min(found, 1) {
		return fmt.Errorf("inbox/%s lists %v", u.name, list)
	}
	return err
}
