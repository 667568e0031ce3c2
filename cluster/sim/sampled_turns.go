package sim

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/messages"
)

// ReplayedTurn is what a saved turn does with the code of a test.
type ReplayedTurn struct {
	Actor  actors.ActorID
	Method string
	// Err is the handler's error, panic or rejection; see [actors.RejectionOf]. State and Reply are then nil.
	Err          error
	State, Reply proto.Message
	// Differences lead from the recorded result to this one, such as "state.balance: 110 -> 120".
	Differences []string
}

// ReplayTurns runs the turns in a file of 'ringmaster rehearse --save', on the test's goroutine and without effects.
// identityFile has the secret key. The test fails if a handler reads something that the recorded turn did not read.
func ReplayTurns(t testing.TB, file, identityFile string, behaviors ...*actors.Behavior) (turns []ReplayedTurn) {
	t.Helper()
	identity, err := files.ReadText(identityFile)
	if err != nil {
		t.Fatal(err)
	}
	program := samples.NewProgram(behaviors)
	program.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	err = samples.Read(file, []string{string(identity)}, func(s *messages.TurnSample) error {
		turn, err := replayedTurn(s, program.Compare(s), behaviors)
		turns = append(turns, turn)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return turns
}

func replayedTurn(s *messages.TurnSample, c samples.Comparison, behaviors []*actors.Behavior) (ReplayedTurn, error) {
	turn := ReplayedTurn{
		Actor: actors.ActorID{Kind: s.GetKind(), Key: s.GetKey()}, Method: s.GetMethod(),
		Differences: c.Differences.Lines(len(c.Differences)),
	}
	switch r := c.Result; {
	case c.Incomparable != nil:
		return turn, fmt.Errorf("cannot replay %s of %s: %w", turn.Method, turn.Actor, c.Incomparable)
	case r.GetFailure() != "":
		turn.Err = errors.New(strings.TrimSpace(r.GetFailure() + "\n" + r.GetStack()))
	case r.GetRejection() != nil:
		turn.Err = actors.Reject(r.GetRejection().GetCode(), "%s", r.GetRejection().GetMessage())
	default:
		b := behaviors[slices.IndexFunc(behaviors, func(b *actors.Behavior) bool { return b.Kind() == s.GetKind() })]
		method, _ := b.Method(s.GetMethod())
		turn.State = b.State().New().Interface()
		turn.Reply = method.Reply.New().Interface()
		return turn, errors.Join(proto.Unmarshal(r.GetState(), turn.State), proto.Unmarshal(r.GetReply(), turn.Reply))
	}
	return turn, nil
}
