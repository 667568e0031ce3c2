package inspectcmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// eventsConfig holds the flags of events.
type eventsConfig struct {
	remote nodeapi.Remote
	out    cli.Output
	follow bool
	since  string
	until  string
	node   string
	// partition is -1 for all.
	partition int
	types     []string
	from      string
	last      int
}

// lastDefault is about one screen of events.
const lastDefault = 40

// Events returns the command 'events'.
func Events(env *cli.Env) *cobra.Command {
	var e eventsConfig
	c := &cobra.Command{
		Use:   "events",
		Short: "Show cluster events: node changes, replica moves and masters",
		Long: `Prints the decisions of the ring owner: members that join, leave or die,
replicas that move, and changes of preferred masters, each with its reason.
With -f, new events follow; if the node goes down, the stream resumes where it
was at the next address of --addr.

--type accepts full types (move-started) and families (move).`,
		Example: `  ringmaster events
  ringmaster events --since 10m --type move,standing
  ringmaster events -f -o jsonl`,
		Args: cli.NoArguments,
		RunE: func(c *cobra.Command, _ []string) error { return showEvents(c.Context(), env, &e) },
	}
	cli.RemoteFlags(c, &e.remote, cli.ViewTimeout, "request timeout")
	e.out.AddFlags(c)
	f := c.Flags()
	f.BoolVarP(&e.follow, "follow", "f", false, "print new events until interrupted")
	f.StringVar(&e.since, "since", "", "only events since this long ago (10m) or this time")
	f.StringVar(&e.until, "until", "", "only past events until this long ago (10m) or this time")
	f.StringVar(&e.node, "node", "", "only events of this node")
	f.IntVar(&e.partition, "partition", -1, "only events of this partition; -1: all")
	f.StringSliceVar(&e.types, "type", nil, "only events of these types")
	f.StringVar(&e.from, "from", "", "only events after this position")
	f.IntVar(&e.last, "last", lastDefault, "maximum number of past events, the newest ones; 0: all")
	return c
}

// query returns the URL query of the flags.
func (e *eventsConfig) query() url.Values {
	q := url.Values{}
	for name, value := range map[string]string{"since": e.since, "until": e.until, "node": e.node} {
		if value != "" {
			q.Set(name, value)
		}
	}
	if e.partition >= 0 {
		q.Set("partition", strconv.Itoa(e.partition))
	}
	if len(e.types) > 0 {
		q.Set("type", strings.Join(e.types, ","))
	}
	return q
}

func showEvents(ctx context.Context, env *cli.Env, e *eventsConfig) error {
	if err := e.out.Check(); err != nil {
		return err
	}
	if e.last < 0 {
		return exit.Errorf(exit.Usage, "--last %d must not be negative; 0 means all", e.last)
	}
	c, err := e.remote.NewClient()
	if err != nil {
		return err
	}
	defer c.Close()
	past, err := e.past(ctx, c)
	if err != nil {
		return err
	}
	if err := e.checkNames(ctx, c, past.Events); err != nil {
		return err
	}
	w := &watcher{env: env, out: e.out, read: ringLine}
	if !e.follow && (e.out.Format == "json" || e.out.Format == "yaml") {
		return env.Print(&e.out, past, nil, nil)
	}
	if past.Gap {
		env.Say("older events are no longer available")
	}
	for i := range past.Events {
		v := &past.Events[i]
		if err := w.write(&line{v, func(p *term.Page) { ringEventText(p, v) }, v.Type}); err != nil {
			return err
		}
	}
	if !e.follow {
		if len(past.Events) == 0 {
			env.Say("no matching events")
		}
		return nil
	}
	stream := &nodeapi.Stream{Client: c, Path: "/v1/events/watch", Query: e.query(), From: past.Next, Handle: w.print, Say: env.Say}
	stream.Query.Del("since") // the limits apply only to past events
	stream.Query.Del("until")
	return stream.Run(ctx)
}

// eventTypes are the types of the events that the ring owner emits.
var eventTypes = []string{
	ringowner.MemberJoined, ringowner.MemberRemoved, ringowner.MemberStanding, ringowner.PartitionMoves, ringowner.PartitionThere,
	ringowner.PartitionStays, ringowner.MasterPreferred, ringowner.PlanApproved, ringowner.PlanEnded, ringowner.LevelRaised,
	ringowner.UpgradeFinalized, ringowner.GroupsSplit, protocol.DeployEvent, "work-paused", "work-resumed",
}

// checkNames returns an error for a type, node or partition that does not exist, so that a misspelled one hides no events.
// Names in the events that were found exist, even if this program or the cluster no longer knows them.
func (e *eventsConfig) checkNames(ctx context.Context, c *nodeapi.Client, found []apitypes.RingEventView) error {
	for _, asked := range e.types {
		selects := func(is string) bool { return is == asked || strings.HasPrefix(is, asked+"-") }
		if !slices.ContainsFunc(eventTypes, selects) &&
			!slices.ContainsFunc(found, func(v apitypes.RingEventView) bool { return selects(v.Type) }) {
			return cli.UnknownName("type", asked, eventTypes)
		}
	}
	if len(found) > 0 || (e.node == "" && e.partition < 0) {
		return nil
	}
	status, err := nodeapi.Get[apitypes.Status](ctx, c, "/v1/status")
	if err != nil {
		return err
	}
	if e.partition > status.PartitionCount {
		return exit.Errorf(exit.NotFound, "no partition %d; valid numbers are 0 to %d", e.partition, status.PartitionCount)
	}
	var nodes []string
	for i := range status.Members {
		nodes = append(nodes, status.Members[i].Name)
	}
	for _, f := range status.Former {
		nodes = append(nodes, f.Name)
	}
	// With --follow, the node may be about to join.
	if e.node != "" && !e.follow && !slices.Contains(nodes, e.node) {
		return cli.UnknownName("node", e.node, nodes)
	}
	return nil
}

// past reads the stored events and keeps the newest.
func (e *eventsConfig) past(ctx context.Context, c *nodeapi.Client) (*apitypes.RingEventsView, error) {
	all := &apitypes.RingEventsView{Events: []apitypes.RingEventView{}}
	for from := e.from; ; from = all.Next {
		q := e.query()
		if from != "" {
			q.Set("from", from)
		}
		page, err := nodeapi.Get[apitypes.RingEventsView](ctx, c, "/v1/events?"+q.Encode())
		if err != nil {
			return nil, err
		}
		all.Node, all.Next, all.Gap = page.Node, page.Next, all.Gap || page.Gap
		all.Events = append(all.Events, page.Events...)
		if drop := len(all.Events) - e.last; e.last > 0 && drop > 0 {
			all.Events = all.Events[drop:]
		}
		if !page.More {
			return all, nil
		}
	}
}

// ringLine decodes an event of the ring owner.
func ringLine(_, data string) (*line, error) {
	v := &apitypes.RingEventView{}
	if err := json.Unmarshal([]byte(data), v); err != nil {
		return nil, err
	}
	return &line{v, func(p *term.Page) { ringEventText(p, v) }, v.Type}, nil
}

// typeWidth is the width of the longest event type.
const typeWidth = len("master-preferred")

func ringEventText(p *term.Page, v *apitypes.RingEventView) {
	kind := fmt.Sprintf("%-*s", typeWidth, v.Type)
	switch {
	case strings.HasPrefix(v.Type, "standing"), strings.HasSuffix(v.Type, "called-off"), strings.HasPrefix(v.Type, "replica-"):
		kind = p.Paint(term.Yellow, kind)
	case v.Type == "move-settled", v.Type == "member-joined":
		kind = p.Paint(term.Green, kind)
	}
	text := fmt.Sprintf("%s  %s  %s", v.Time.Local().Format("2006-01-02 15:04:05"), kind, v.Text)
	if p.Wide {
		text += fmt.Sprintf("  (epoch %d)  %s", v.Epoch, v.Position)
	}
	p.Linef("%s", text)
}
