package workflowcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func followCommand(env *cli.Env) *cobra.Command {
	var v cli.View
	f := &follower{env: env, view: &v}
	c := &cobra.Command{
		Use:   "follow KIND/ID",
		Short: "Print the progress of a run until it ends",
		Long: `Prints the progress reports of a run's tasks, if the workflow publishes them
with workflow.Progress: first the reports that the run has stored, and then
each new one. Changes of the run's status, such as the counts of a map, go to
stderr. The exit code is 0 however the run ends. If the node goes down, the
command continues at the next address of --addr, and repeats no report.`,
		Example: "  ringmaster workflow follow agent/chat-7\n  ringmaster workflow follow agent/chat-7 --after 120 -o json",
		Args:    cli.Between(1, 1, oneRun),
		RunE: func(c *cobra.Command, args []string) error {
			run, err := nodeapi.ParseRunRef(args[0])
			err = errors.Join(err, v.Out.Check())
			if err != nil {
				return err
			}
			return f.follow(c.Context(), run)
		},
		ValidArgsFunction: complete(&v.Remote, newestRuns()),
	}
	v.AddRequestFlags(c, cli.CallTimeout, "request timeout")
	c.Flags().Uint64Var(&f.after, "after", 0, "begin after the report with this `number`")
	c.Flags().Uint32Var(&f.last, "last", 0, "begin with at most `N` of the reports so far")
	cli.DisableVariables(c.Flags(), "after", "last")
	return c
}

// report is the JSON of a runpb.Report.
type report struct {
	Number  uint64 `json:"number,string"`
	Step    string
	Attempt uint32
	Time    time.Time
	Message nodeapi.RunMessage
}

// follower prints the reports of a run, and the changes of its status.
type follower struct {
	env  *cli.Env
	view *cli.View
	// after is the number of the last report. last is the flag --last, until a report has arrived.
	after uint64
	last  uint32
	// output keeps the lines of the two streams apart.
	output sync.Mutex
}

func (f *follower) say(format string, args ...any) {
	f.output.Lock()
	defer f.output.Unlock()
	f.env.Say(format, args...)
}

func (f *follower) follow(ctx context.Context, run nodeapi.RunRef) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var statuses sync.WaitGroup
	var last *nodeapi.RunInfo
	var statusErr error
	statuses.Go(func() {
		said := ""
		last, statusErr = follow(ctx, func(string, ...any) {}, f.view.Remote, run, func(info *nodeapi.RunInfo) error {
			if text := headline(run, info); text != said && !info.Ended {
				said = text
				f.say("%s", text)
			}
			return nil
		})
	})
	err := f.printReports(ctx, run)
	if err != nil {
		cancel()
	}
	statuses.Wait()
	switch {
	case err != nil:
		return explained(err, run)
	case statusErr != nil: // a ticket may permit only the reports
		f.say("warning: the status of the run is unknown: %v", statusErr)
	case last != nil && last.Ended:
		f.say("%s", headline(run, last))
	}
	return nil
}

func (f *follower) printReports(ctx context.Context, run nodeapi.RunRef) error {
	nodes, err := f.view.Remote.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	var failure error
	stream := &nodeapi.Stream{
		Client: nodes, Path: run.Path() + "/progress", Live: true, Say: f.say,
		Query: url.Values{"after": {strconv.FormatUint(f.after, 10)}, "last": {strconv.FormatUint(uint64(f.last), 10)}},
	}
	stream.Handle = func(name, _, data string) error {
		if name == "" {
			failure = f.print(json.RawMessage(data))
		}
		if failure != nil || name == apitypes.EventDone {
			return nodeapi.ErrStop
		}
		return nil
	}
	err = stream.Run(ctx)
	return errors.Join(err, failure)
}

func (f *follower) print(data json.RawMessage) error {
	var r report
	if err := json.Unmarshal(data, &r); err != nil {
		return err
	}
	if r.Number > f.after+1 && f.last == 0 {
		f.say("warning: the run no longer keeps reports %d to %d", f.after+1, r.Number-1)
	}
	f.after, f.last = r.Number, 0
	format, prefix := f.view.Out.Format, ""
	switch format {
	case "json":
		format = "jsonl"
	case "yaml":
		prefix = "---\n"
	}
	text, err := f.env.Render(format, data, r.text, cli.Name(strconv.FormatUint(r.Number, 10)))
	if err != nil {
		return err
	}
	f.output.Lock()
	defer f.output.Unlock()
	_, err = fmt.Fprint(f.env.Out, prefix+string(text))
	return err
}

func (r *report) text(p *term.Page) {
	step := fmt.Sprintf("%q", r.Step)
	if r.Attempt > 1 {
		step += fmt.Sprintf(" (attempt %d)", r.Attempt)
	}
	p.Data(fmt.Sprintf("%s  %d  %s  %s", r.Time.Local().Format("15:04:05.000"), r.Number, step, messageText(r.Message)))
}
