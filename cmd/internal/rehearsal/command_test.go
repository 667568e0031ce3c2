package rehearsal

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/messages"
)

// The rehearsal needs a process of its own, because 'go test' forbids os.Exit(0) too.
func TestHandlerThatExitsFailsTheRehearsal(t *testing.T) {
	const asChild = "REHEARSAL_TEST_CHILD"
	if os.Getenv(asChild) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), asChild+"=1")
		if out, err := child.CombinedOutput(); err != nil || !strings.Contains(string(out), "turn/door/Leave/fails") {
			t.Errorf("got %v and this output, want a finding:\n%s", err, out)
		}
		return
	}
	type empty = *emptypb.Empty
	leave := actors.NewCommand[empty, empty]("door", "Leave")
	door := actors.Define("door", actors.On(leave, func(*actors.Tx[empty], empty) (empty, error) {
		os.Exit(0)
		return nil, nil
	}))
	identity, recipient, err := backups.NewKey()
	if err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(t.TempDir(), "key")
	turns := filepath.Join(t.TempDir(), "turns")
	err = samples.Save(turns, []string{recipient}, func(add turnVisitor) error {
		return add(&messages.TurnSample{Kind: "door", Key: "a", Method: "Leave"})
	})
	if err := errors.Join(err, os.WriteFile(key, []byte(identity), 0o600)); err != nil {
		t.Fatal(err)
	}
	c := Command(&cli.Env{Out: os.Stdout, Err: os.Stderr, Behaviors: []*actors.Behavior{door}})
	c.SetArgs([]string{"--replay", turns, "--identity-file", key})
	if err := c.ExecuteContext(t.Context()); exit.Code(err) != exit.Check {
		t.Errorf("got %v, want the exit code %d", err, exit.Check)
	}
}
