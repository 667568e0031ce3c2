package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

type renderText = *wrapperspb.StringValue

var (
	renderStart = actors.NewCommand[renderText, renderText]("render", "Start")
	renderNotes = actors.NewQuery[renderText, renderText]("render", "Notes")
)

// renderBehavior runs one task for each actor. Its state lists the task's reports and the size of its result.
func renderBehavior(policy actors.TaskPolicy, run func(context.Context, renderText) (renderText, error)) *actors.Behavior {
	task := actors.NewTask[renderText, renderText]("render", "Render")
	progress := actors.NewInternalCommand[renderText, renderText]("render", "Progress")
	done := actors.NewInternalCommand[renderText, renderText]("render", "Done")
	return actors.Define("render",
		actors.On(renderStart, func(tx *actors.Tx[renderText], m renderText) (renderText, error) {
			task.Go(tx, m, done, actors.OnProgress(progress))
			return nil, nil
		}),
		actors.On(progress, func(tx *actors.Tx[renderText], m renderText) (renderText, error) {
			tx.State.Value += m.GetValue() + " "
			return nil, nil
		}),
		actors.On(done, func(tx *actors.Tx[renderText], m renderText) (renderText, error) {
			tx.State.Value += fmt.Sprintf("%d bytes from attempt %d", len(m.GetValue()), tx.Task().Attempt)
			return nil, nil
		}),
		actors.Read(renderNotes, func(v actors.View[renderText], _ renderText) (renderText, error) { return v.State, nil }),
		actors.DoWith(task, policy, run))
}

// awaitNotes waits until an actor's notes contain a text, and returns them.
func awaitNotes(t *testing.T, n *Node, key, text string) (notes string) {
	t.Helper()
	waitFor(t, fmt.Sprintf("the notes of %s to contain %q", key, text), func() bool {
		reply, _ := renderNotes.Call(t.Context(), n.Client(), key, nil)
		notes = reply.GetValue()
		return strings.Contains(notes, text)
	})
	return notes
}

// Tasks keep reporting while the cluster grows, which splits and moves its groups, and while their
// first node is removed from it.
func TestTasksFinishOnARemovedNode(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testTasksFinishOnARemovedNode)
}

func testTasksFinishOnARemovedNode(t *testing.T) {
	const tasks, resultBytes = 24, 1 << 20
	var reports sync.Map
	finish := make(chan struct{})
	cfg := movesConfig(t)
	cfg.Behaviors = append(cfg.Behaviors, renderBehavior(actors.TaskPolicy{}, func(ctx context.Context, _ renderText) (renderText, error) {
		pace := time.NewTicker(50 * time.Millisecond)
		sent := ""
		defer pace.Stop()
		for i := 0; ; i++ {
			if err := actors.Report(ctx, wrapperspb.String(fmt.Sprint(i))); err != nil {
				return nil, err
			}
			sent += fmt.Sprint(i, " ")
			select {
			case <-pace.C:
			case <-finish:
				reports.Store(actors.RunningTask(ctx).Actor.Key, sent)
				return wrapperspb.String(strings.Repeat("x", resultBytes)), nil
			}
		}
	}))
	first := startLocal(t, 1, cfg).Node("n1")
	for i := range tasks {
		if _, err := renderStart.Call(t.Context(), first.Client(), fmt.Sprint(i), nil); err != nil {
			t.Fatal(err)
		}
	}
	var others []*Node
	for _, name := range []string{"n2", "n3", "n4"} {
		cfg.Name = name
		cfg.Join = []string{first.GossipAddr()}
		cfg.Expect = 0
		others = append(others, startNode(t, cfg))
	}
	eventuallySettled(t, "four nodes", 3, append(others, first)...)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	leave := &messages.StandRequest{Node: "n1", State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "test"}
	if _, err := others[0].backend().Stand(ctx, leave); err != nil {
		t.Fatal(err)
	}
	waitFor(t, "the first node to be removed", func() bool {
		return ring.MemberByID(newest(others), first.ID()) == nil && copiesOn(t, first) == 0
	})
	// The links to a removed node are closed once, and have to open again.
	awaitNotes(t, others[0], "0", fmt.Sprintf(" %d ", strings.Count(awaitNotes(t, others[0], "0", " "), " ")+60))
	close(finish)
	for i := range tasks {
		result := fmt.Sprintf("%d bytes from attempt ", resultBytes)
		notes := awaitNotes(t, others[0], fmt.Sprint(i), result)
		if sent, _ := reports.Load(fmt.Sprint(i)); notes != fmt.Sprint(sent, result, 1) {
			t.Errorf("task %d: got %q, want the reports %q and the result of the first attempt", i, notes, sent)
		}
	}
}

// A restored task keeps its ID, its attempts, its failures and its checkpoint.
func TestRestoredTaskResumes(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRestoredTaskResumes)
}

func testRestoredTaskResumes(t *testing.T) {
	ids := make(chan string, 8)
	cfg := testConfig(t)
	policy := actors.TaskPolicy{MaxAttempts: 2, Backoff: time.Millisecond}
	cfg.Behaviors = []*actors.Behavior{renderBehavior(policy, func(ctx context.Context, _ renderText) (renderText, error) {
		task := actors.RunningTask(ctx)
		last := &wrapperspb.StringValue{}
		ids <- task.ID
		if _, err := actors.LastReport(ctx, last); err != nil {
			return nil, err
		}
		if err := actors.Report(ctx, wrapperspb.String(fmt.Sprint(last.GetValue(), task.Attempt))); err != nil {
			return nil, err
		}
		if task.Attempt == 2 {
			<-ctx.Done()
		}
		return nil, errors.New("busy")
	})}
	from := startLocal(t, 1, cfg)
	if _, err := renderStart.Call(t.Context(), from.Node("n1").Client(), "a", nil); err != nil {
		t.Fatal(err)
	}
	awaitNotes(t, from.Node("n1"), "a", "1 12 ")
	path := filepath.Join(t.TempDir(), "backup")
	if _, err := operatorOf(t, from).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
		t.Fatal(err)
	}
	to := startLocal(t, 1, cfg)
	if _, err := operatorOf(t, to).Restore(t.Context(), RestoreConfig{Path: path}); err != nil {
		t.Fatal(err)
	}
	awaitNotes(t, to.Node("n1"), "a", "1 12 123 ")
	waitFor(t, "the second failure to end the task", func() bool {
		status, err := to.Node("n1").status.Status(t.Context())
		open := uint64(0)
		for i := 0; err == nil && i < len(status.Partitions); i++ {
			open += status.Partitions[i].WorksOpen
		}
		return err == nil && open == 0
	})
	for l, want := range map[*Local]string{from: "attempt 1 failed and will be retried: busy", to: "attempt 3 starts"} {
		_, history := fetch(t, http.DefaultClient, "http://"+l.Node("n1").Addr()+"/v1/actors/render/a/history", "")
		if !strings.Contains(history, want) {
			t.Errorf("the history lacks %q: %s", want, history)
		}
	}
	if first, _, restored := <-ids, <-ids, <-ids; first != restored || len(ids) > 0 {
		t.Errorf("the ID was %s and is %s; %d further attempts ran", first, restored, len(ids))
	}
}
