package master

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

func TestManyLargeStatesDoNotFloodTheLog(t *testing.T) {
	var log strings.Builder
	env := shared.NewEnv(shared.NewNode(shared.Config{Logger: slog.New(slog.NewTextHandler(&log, nil))}), 1, 1)
	rc := &recorder{env: env, pipeline: newPipeline(env, 1, 1)}
	state := make([]byte, actors.StateBytesWarn)
	for env.Tick = range uint64(2 * warnTicks) {
		rc.warnLargeState(&activation{state: state})
	}
	wantExactly(t, "log before the commit", log.String(), "")
	rc.pipeline.open.runReports()
	if got := strings.Count(log.String(), "large actor state"); got != 2 {
		t.Errorf("%d warnings, want 2", got)
	}
}
