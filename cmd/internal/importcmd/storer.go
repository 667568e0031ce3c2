package importcmd

import (
	"context"
	"errors"
	"iter"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
)

// A storer makes rows that store actors.
//
// The first step of actordata.Put has the state. It becomes the row's numbered command, so that a
// continued import cannot overwrite the commands that ran in between. Later steps add entries, and
// fail if the state has changed.
type storer struct {
	client  actors.Client
	options actordata.Options
}

// outcomes name the counts of an import.
var outcomes = map[actordata.Outcome]string{actordata.Created: "created", actordata.Replaced: "replaced", actordata.Unchanged: "unchanged"}

func (s *storer) prepare(row *importer.Row, actor actordata.Actor, entries iter.Seq2[*actordata.Entry, error]) {
	if row.Problem != "" {
		return
	}
	put := func(ctx context.Context, first func(actors.Invocation) ([]byte, error)) (actordata.Result, error) {
		return actordata.Put(ctx, &firstStep{s.client, first}, actor, entries, s.options)
	}
	_, err := put(context.Background(), func(inv actors.Invocation) ([]byte, error) {
		row.Method, row.Payload, row.Bytes = inv.Method, inv.Payload, row.Bytes+len(inv.Payload)+len(actor.State)
		return nil, errCaptured
	})
	if !errors.Is(err, errCaptured) {
		row.Problem = problemOf(err)
	}
	row.Finish = func(ctx context.Context, reply []byte) (outcome, problem string, err error) {
		replay := func(actors.Invocation) ([]byte, error) { return reply, nil }
		if s.options.DryRun {
			replay = nil
		}
		result, err := put(ctx, replay)
		if e, ok := errors.AsType[*actors.Error](err); ok && (e.Code == actors.CodeInvalid || e.Code == actors.CodeFailed) {
			return "", e.Message, nil
		} else if err == nil && result.Outcome == actordata.Exists {
			return "", "the actor exists with other data; use --replace to overwrite it", nil
		}
		return outcomes[result.Outcome], "", err
	}
}

var errCaptured = errors.New("the first step is known")

// firstStep is a client that leaves its first call to a function, unless that is nil.
type firstStep struct {
	client actors.Client
	answer func(actors.Invocation) ([]byte, error)
}

func (f *firstStep) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if answer := f.answer; answer != nil {
		f.answer = nil
		return answer(inv)
	}
	return f.client.Invoke(ctx, inv)
}
