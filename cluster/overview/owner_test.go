package overview

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestTheOwnersProblemsLastWhileItReportsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		problems := []string{"n3 cannot leave", "n2 receives no more replicas"}
		var silent atomic.Bool
		f := newWorld(3, 4).feedOf("n1", nil)
		defer f.Close()
		f.cfg.Own = func(_ context.Context, _ string, into any) error {
			view, ok := into.(*apitypes.RebalanceView)
			if !ok || silent.Load() {
				return errors.New("no answer")
			}
			view.Problems = problems
			return nil
		}
		messages, stop := f.Watch("")
		defer stop()
		for _, want := range [][]string{problems, nil} {
			var got []string
			for range 10 {
				<-messages
				got = nil
				for _, finding := range f.Health(t.Context()).Findings {
					if finding.Topic == operator.TopicPlacement && finding.Warning {
						got = append(got, finding.Text)
					}
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
			silent.Store(true)
		}
	})
}

func TestADeltaEndsTheContention(t *testing.T) {
	before := &Snapshot{Contended: []apitypes.ContendedActor{{Actor: "account/a"}}}
	if got := string(Message("s", before, &Snapshot{})); !strings.Contains(got, `"contended":[]`) {
		t.Errorf("the delta leaves the actor on the screen: %s", got)
	}
}
