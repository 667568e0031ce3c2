package devcmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/devclock"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// stepInterval is the time between the steps of --over. Nodes check their timers once per tick, so shorter steps gain nothing.
const stepInterval = 50 * time.Millisecond

func advanceCommand(env *cli.Env) *cobra.Command {
	var remote nodeapi.Remote
	var out cli.Output
	var over time.Duration
	c := &cobra.Command{
		Use:   "advance DURATION",
		Short: "Move the clock of a dev cluster ahead",
		Long: `Moves the clock of a running dev cluster ahead, so that timers and sleeping
workflows become due. The offset is stored with the data, and the clock never
goes back. A cluster that was not started with 'ringmaster dev' refuses the
command.

After a jump, a periodic timer fires once, and a workflow's next sleep starts
at the new time. To let timers and workflows also run at the times in between,
add --over, which moves the clock in small steps.`,
		Example: "  ringmaster dev advance 30d\n  ringmaster dev advance 30d --over 1m",
		Args:    cli.Between(1, 1, "a duration, such as 30d"),
		RunE: func(c *cobra.Command, args []string) error {
			by, err := apitypes.ParseDuration(args[0])
			if err != nil {
				return exit.Errorf(exit.Usage, "cannot advance by %q: %w", args[0], err)
			}
			if err := out.Check(); err != nil {
				return err
			}
			view, err := advance(c.Context(), &remote, by, over)
			if err != nil {
				return err
			}
			return env.Print(&out, view, func(p *term.Page) {
				p.Linef("the clock shows %s", clockText(view.Now, time.Duration(view.OffsetMillis)*time.Millisecond))
			}, cli.Name(view.Now.Format(time.RFC3339)))
		},
	}
	cli.RemoteFlags(c, &remote, cli.CallTimeout, "time limit of a request")
	out.AddFlags(c)
	c.Flags().DurationVar(&over, "over", 0, "advance in small steps during this much real time")
	return c
}

func advance(ctx context.Context, remote *nodeapi.Remote, by, over time.Duration) (view devclock.View, err error) {
	nodes, err := remote.NewClient()
	if err != nil {
		return view, err
	}
	defer nodes.Close()
	for steps := max(1, over/stepInterval); ; steps-- {
		step := by / steps
		by -= step
		view, err = nodeapi.Post[devclock.View](ctx, nodes, devclock.Path, devclock.Request{By: step.String()})
		if err != nil || steps == 1 {
			return view, err
		}
		if err := sched.Sleep(ctx, stepInterval); err != nil {
			return view, err
		}
	}
}

// clockText describes an advanced clock: "2030-01-31T14:30:00Z, 30d 12h ahead".
func clockText(now time.Time, offset time.Duration) string {
	const day = 24 * time.Hour
	var lead []string
	if offset >= day {
		lead = append(lead, fmt.Sprintf("%dd", offset/day))
	}
	if offset%day > 0 || offset == 0 {
		lead = append(lead, term.ShortDuration((offset % day).Round(time.Millisecond).String()))
	}
	return now.UTC().Format(time.RFC3339) + ", " + strings.Join(lead, " ") + " ahead"
}
