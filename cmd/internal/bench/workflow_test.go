package bench

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

func TestMeasureWorkflowVerifiesResults(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ids sync.Map
		execute := func(ctx context.Context, id string, steps uint32) (uint32, error) {
			if _, used := ids.LoadOrStore(id, true); used {
				t.Errorf("the ID %s is used twice", id)
			}
			_ = sched.Sleep(ctx, 10*time.Millisecond) // virtual time
			switch {
			case strings.HasSuffix(id, "-1"):
				return steps - 2, nil
			case strings.HasSuffix(id, "-2"):
				return steps + 1, nil
			case strings.HasSuffix(id, "-3"):
				return 0, errors.New("no majority")
			}
			return steps, nil
		}
		cfg := Config{Clients: 2, Duration: time.Second, Timeout: time.Second}
		r, err := MeasureWorkflow(t.Context(), cfg, 5, []Execute{execute, execute})
		if err != nil || r.Lost != 2 || r.Duplicated != 1 || r.Errors != 1 || r.Verified != r.Keys-1 || r.Verified < 100 {
			t.Errorf("got %+v, %v; want 2 lost steps, 1 duplicated and 1 error", r, err)
		}
	})
}

func TestMeasureWorkflowStopsIfTheFirstRunFails(t *testing.T) {
	missing := errors.New("no such kind")
	execute := func(context.Context, string, uint32) (uint32, error) { return 0, missing }
	if _, err := MeasureWorkflow(t.Context(), Config{Duration: time.Hour}, 1, []Execute{execute}); !errors.Is(err, missing) {
		t.Errorf("got %v, want %v", err, missing)
	}
}
