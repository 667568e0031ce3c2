package rehearsal

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// The owner "open" waits for a run that has started, and "starting" for one whose start is undelivered.
func TestNotificationsOfRuns(t *testing.T) {
	job := workflow.New[blob, blob]("job")
	program := func(done actors.Option) []*actors.Behavior {
		begin := actors.On(actors.NewCommand[blob, blob]("owner", "Begin"), func(tx *actors.Tx[blob], m blob) (blob, error) {
			job.SendAndNotify(tx, "j", m, actors.NewCommand[*runpb.Info, blob]("owner", "Done"))
			return nil, nil
		})
		return []*actors.Behavior{actors.Define("owner", begin, done), workflow.Define(job, func(r *workflow.Run, m blob) (blob, error) {
			r.Sleep("wait", time.Hour)
			return m, nil
		})}
	}
	old := program(takes[*runpb.Info]("owner", "Done"))
	f := newFixture(t, 2, old...)
	f.actor(old[0], "starting").call("Begin", blobOf("a")).keepSends()
	f.putState(actors.ActorID{Kind: "job", Key: "k"}, 1, f.encode(&runpb.Run{
		Info: &runpb.Info{Id: "k", Version: 1}, Watchers: []*runpb.Watcher{{Kind: "owner", Key: "open", Method: "Done"}},
	}))
	for name, test := range map[string]struct {
		done actors.Option
		want []string
	}{
		"unchanged":       {takes[*runpb.Info]("owner", "Done"), nil},
		"renamed":         {takes[*runpb.Info]("owner", "Finished"), []string{"open", "starting"}},
		"a query":         {asQuery("owner", "Done"), []string{"open", "starting"}},
		"another request": {takes[*timestamppb.Timestamp]("owner", "Done"), []string{"open", "starting"}},
	} {
		var got []string
		for _, finding := range f.rehearse(program(test.done)...).Findings {
			for _, e := range finding.Examples {
				if finding.Check == "workflow" && finding.Kind == "owner" && finding.Subject == "Done" && finding.Severity == Breaks {
					got = append(got, e.Key)
				}
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: the release breaks %v, want %v", name, got, test.want)
		}
	}
}
