package cmd_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// commandPoll repeats commands in this process, each of which takes milliseconds of CPU time.
var commandPoll = testkit.Poll{Every: 100 * time.Millisecond, Within: time.Minute}

// operator runs commands on a cluster and interrupts some of them.
type operator struct {
	t     *testing.T
	addrs string
}

func beginCluster(t *testing.T, nodes int) (*operator, *cluster.Local) {
	t.Helper()
	l, err := cluster.StartLocal(t.Context(), nodes, cluster.Config{
		Listen: "127.0.0.1:0", Partitions: 4, Behaviors: []*actors.Behavior{counter.Behavior()}, Version: "test",
		Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := l.Kill(); err != nil {
			t.Error(err)
		}
	})
	if err := l.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	return &operator{t, strings.Join(l.Addrs(), ",")}, l
}

// interrupted runs a command and interrupts it when it prints a text; empty: never.
func (o *operator) interrupted(when string, args ...string) (code int, out, said string) {
	ctx, interrupt := context.WithCancel(o.t.Context())
	defer interrupt()
	var stdout bytes.Buffer
	stderr := &listener{text: when, heard: interrupt}
	code = cmd.Run(ctx, append(args, "--addr", o.addrs),
		cmd.Streams{In: strings.NewReader(""), Out: &stdout, Err: stderr}, counter.Behavior())
	// Suggested commands contain the --addr of this command.
	plain := strings.NewReplacer(" --addr "+o.addrs, "")
	return code, plain.Replace(stdout.String()), plain.Replace(stderr.String())
}

// listener is an output that waits for a text.
type listener struct {
	bytes.Buffer
	text  string
	heard func()
}

func (l *listener) Write(p []byte) (int, error) {
	n, err := l.Buffer.Write(p)
	if l.text != "" && strings.Contains(l.String(), l.text) {
		l.heard()
	}
	return n, err
}

func (o *operator) run(args ...string) string {
	o.t.Helper()
	code, out, said := o.interrupted("", args...)
	if code != 0 {
		o.t.Fatalf("ringmaster %s: exit code %d: %s", strings.Join(args, " "), code, said)
	}
	return out
}

// open waits until status shows exactly states of these kinds, and returns them.
func (o *operator) open(kinds ...string) []apitypes.OpenState {
	o.t.Helper()
	var seen struct {
		OpenStates []apitypes.OpenState `json:"open_states"`
	}
	commandPoll.UntilNil(o.t, fmt.Sprint("the states ", kinds), func() error {
		_, out, _ := o.interrupted("", "status", "-o", "json") // it fails while partitions have no master
		seen.OpenStates = nil
		if err := json.Unmarshal([]byte(out), &seen); err != nil {
			return err
		}
		if !slices.EqualFunc(seen.OpenStates, kinds, func(s apitypes.OpenState, kind string) bool { return s.Kind == kind }) {
			return fmt.Errorf("status shows %+v", seen.OpenStates)
		}
		return nil
	})
	return seen.OpenStates
}

// end runs the command that status suggests to end a state.
func (o *operator) end(s apitypes.OpenState, which int) {
	o.t.Helper()
	if s.Since.IsZero() {
		o.t.Errorf("status does not say since when: %+v", s)
	}
	args := strings.Fields(s.EndedBy[which])
	if _, out, _ := o.interrupted("", "status"); !strings.Contains(out, s.EndedBy[which]) {
		o.t.Errorf("status does not say that %q ends %q:\n%s", s.EndedBy[which], s.Text, out)
	}
	o.run(args[1:]...)
}

// For every state that a command leaves behind, even an interrupted one, status shows the
// command that ends it.
func TestEveryStateHasAnEnd(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	o, l := beginCluster(t, 3)
	o.run("call", "counter/alice", "Add", `{"delta":5}`)
	backup := filepath.Join(t.TempDir(), "monday.tar")
	o.run("backup", "create", backup)

	for decision, kind := range map[string]string{"drain": apitypes.OpenDrained, "decommission": apitypes.OpenLeaving} {
		for _, node := range []string{"n1", "n2", "n3"} { // all of them, though somebody has to stay
			o.run("node", decision, node)
		}
		for _, s := range o.open(kind, kind, kind) {
			o.end(s, 0)
		}
		o.open()
	}
	o.run("rebalance", "cancel")

	empty, _ := beginCluster(t, 1)
	for which := range 2 { // once it is aborted, once it is completed
		const closed = "the cluster is closed to clients"
		if code, _, said := empty.interrupted(closed, "restore", backup); code == 0 || !strings.Contains(said, "restore --abort") {
			t.Fatalf("an interrupted restore ends with %d: %s", code, said)
		}
		s := empty.open(apitypes.OpenRestore)[0]
		code, _, said := empty.interrupted("", "backup", "create", backup+"2", "--attempts", "1")
		if code == 0 || !strings.Contains(said, "is being restored") {
			t.Errorf("a backup during a restore ends with %d: %s", code, said)
		}
		if which == 0 {
			empty.end(s, slices.Index(s.EndedBy, "ringmaster restore --abort"))
		} else {
			empty.run("restore", backup)
		}
		empty.open()
	}
	if out := empty.run("call", "counter/alice", "Get"); !strings.Contains(out, `"5"`) {
		t.Errorf("after the restore alice is %s", out)
	}

	if err := l.Kill("n2", "n3"); err != nil {
		t.Fatal(err)
	}
	o.addrs = l.Node("n1").Addr()
	o.recover("from the replica on")
	o.open(apitypes.OpenRecovery)
	o.recover("")
	o.open()
	if out := o.run("call", "counter/alice", "Get"); !strings.Contains(out, `"5"`) {
		t.Errorf("after the recovery alice is %s", out)
	}
}

// recover applies a recovery plan and interrupts it at a text.
func (o *operator) recover(until string) {
	o.t.Helper()
	commandPoll.UntilNil(o.t, "the recovery", func() error {
		var plan struct {
			Confirm string `json:"confirm"`
		}
		_, out, said := o.interrupted("", "recover", "plan", "-o", "json")
		if err := json.Unmarshal([]byte(out), &plan); err != nil || plan.Confirm == "" {
			return fmt.Errorf("no plan: %s%s", out, said)
		}
		code, _, said := o.interrupted(until, "recover", "apply", "--confirm", plan.Confirm)
		if code == 0 || (until != "" && strings.Contains(said, until)) {
			return nil
		}
		return fmt.Errorf("exit code %d: %s", code, said)
	})
}
