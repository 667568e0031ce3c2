//go:build unix

package cmd_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/cluster/chaos"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A single node finds the call and the activation that crash it, names them, and serves the rest.
func TestCrashingCallsAreHeld(t *testing.T) {
	testkit.Slow(t)
	s := newShop(t, 3*time.Minute)
	s.start("ringmaster-crashing", chaos.ProcessConfig{Nodes: 1})
	node := s.Nodes()[0]
	fix := filepath.Join(s.dir, "fix")
	call := func(key, file string) error {
		ctx, cancel := context.WithTimeout(s.ctx, time.Second)
		defer cancel()
		_, err := parse.Call(ctx, s.client, key, wrapperspb.String(file))
		return err
	}
	command := func(args ...string) string {
		out, _ := exec.CommandContext(s.ctx, "ringmaster-crashing", append(args, "--addr", s.Addresses()[0])...).CombinedOutput()
		return string(out)
	}
	for key, want := range map[string]string{
		"a":      "Parse of parser/a did not run: held after 2 crashes of nodes, last on n1: stack overflow in cmd_test.descend",
		"panics": "activation of parser/panics did not run: held after 2 crashes",
	} {
		s.wait(want, func() bool {
			if s.PID(node) == 0 {
				s.must(s.Start(s.ctx, node))
			}
			err := call(key, fix)
			return err != nil && strings.Contains(err.Error(), want)
		})
		for where, text := range map[string]string{"log": s.log(node), "status": command("status"), "failing": command("failing")} {
			if !strings.Contains(text, "parser/"+key) {
				t.Errorf("%s does not name parser/%s:\n%s", where, key, text)
			}
		}
	}
	s.wait("another request to the same actor", func() bool { return call("a", s.dir) == nil })

	if out := command("failing", "discard", "--all", "parser/panics", "--yes"); !strings.Contains(out, "1 discarded") {
		t.Errorf("discard: %s", out)
	}
	s.must(os.WriteFile(fix, nil, 0o600))
	if out := command("failing", "retry", "--all"); !strings.Contains(out, "1 succeeded") {
		t.Errorf("retry: %s", out)
	}
	s.wait("the call after its fix", func() bool { return call("a", fix) == nil })
	s.wait("the discarded activation to stay refused", func() bool {
		err := call("panics", fix)
		return err != nil && strings.Contains(err.Error(), "held")
	})
	if out := command("status"); strings.Contains(out, "held") {
		t.Errorf("status: %s", out)
	}
}
