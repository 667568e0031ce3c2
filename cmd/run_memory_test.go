package cmd_test

import (
	"bytes"
	"runtime"
	"testing"
	"weak"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
)

// A program may call Run again and again. The commands of a run refer to its streams, so those stay in memory if the commands do.
func TestRunLeavesNoCommandsInMemory(t *testing.T) {
	out := &bytes.Buffer{}
	if code := cmd.Run(t.Context(), []string{"version"}, cmd.Streams{Out: out, Err: out}, counter.Behavior()); code != 0 {
		t.Fatalf("exit code %d:\n%s", code, out)
	}
	stream := weak.Make(out)
	runtime.GC()
	if stream.Value() != nil {
		t.Error("the output stream is still reachable after Run has returned")
	}
}
