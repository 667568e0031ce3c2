package actorcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// erasureCommand holds what 'actor erase' and 'erasures' share.
type erasureCommand struct {
	env       *cli.Env
	remote    nodeapi.Remote
	out       cli.Output
	timeLimit time.Duration
	// partition is the only one to ask; 0: all.
	partition uint64
}

func (ec *erasureCommand) addFlags(c *cobra.Command) {
	cli.RemoteFlags(c, &ec.remote, cli.CallTimeout, "request timeout")
	ec.out.AddFlags(c)
	c.Flags().DurationVar(&ec.timeLimit, "wait-timeout", 15*time.Minute, "time limit of the wait; 0: none")
}

func (ec *erasureCommand) connect() (*nodeapi.Client, error) {
	if err := ec.out.Check(); err != nil {
		return nil, err
	}
	if ec.timeLimit < 0 {
		return nil, exit.Errorf(exit.Usage, "--wait-timeout %v must not be negative", ec.timeLimit)
	}
	return ec.remote.NewClient()
}

// erased is the result of 'actor erase'.
type erased struct {
	protocol.ErasureRequest
	protocol.ErasureReceipt
	// Complete is set if the command saw that no node's files have the data, apart from retired stores.
	Complete bool `json:"complete"`
	// Descendants are the other runs that the command has erased, as KIND/ID.
	Descendants []string `json:"descendants,omitempty"`
}

func eraseCommand(env *cli.Env) *cobra.Command {
	ec := &erasureCommand{env: env}
	var yes, noWait, descendants bool
	c := &cobra.Command{
		Use:   "erase KIND/KEY",
		Short: "Erase an actor from the files of all nodes",
		Long: `Permanently removes an actor with its state, buckets, index entries, timers,
tasks, events, stored replies and history, also if it was deleted earlier.
Then waits until every node has removed the data from its files. Messages
that the actor has sent are still delivered. Backups keep the data; see
docs/operating/erase.md.

The children and forks of a workflow run have copies of its data. With
--descendants, the command also erases those runs, their own children and
forks, and so on. It searches all runs for them, so it finds them even if the
original run is already erased. It refuses if one of them has not ended.`,
		Example: `  ringmaster actor erase user/alice --yes
  ringmaster actor erase user/alice --yes --no-wait
  ringmaster actor erase checkout/1001 --descendants --yes`,
		Args: cli.Between(1, 1, "one actor, KIND/KEY"),
		RunE: func(c *cobra.Command, args []string) error {
			kind, key, err := actorOf(args[0])
			if err != nil {
				return err
			}
			if !yes {
				return exit.Errorf(exit.Usage, "this permanently erases %s with all its data; confirm with --yes", args[0])
			}
			return ec.erase(c.Context(), protocol.ErasureRequest{Kind: kind, Key: key}, descendants, !noWait)
		},
		ValidArgsFunction: env.CompleteActor,
	}
	ec.addFlags(c)
	c.Flags().BoolVar(&yes, "yes", false, "confirm")
	c.Flags().BoolVar(&noWait, "no-wait", false, "return once the erasure is committed")
	c.Flags().BoolVar(&descendants, "descendants", false, "also erase the children and forks of a workflow run")
	cli.DisableVariables(c.Flags(), "descendants")
	return c
}

// commit erases one actor, without waiting for the nodes' files.
func (ec *erasureCommand) commit(
	ctx context.Context, nodes *nodeapi.Client, actor protocol.ErasureRequest,
) (protocol.ErasureReceipt, error) {
	var receipt protocol.ErasureReceipt
	body, _ := json.Marshal(actor) // strings always encode
	_, response, err := nodes.Command(ctx, http.MethodPost, protocol.ErasuresPath, string(body), map[string]string{
		"Content-Type": "application/json", apitypes.HeaderRequestTimeout: ec.remote.Timeout.String(),
	})
	if exit.Code(err) == exit.Deadline {
		return receipt, exit.Errorf(exit.Deadline, "%w\n  repeat the command: it erases whatever the actor has by then", err)
	} else if err != nil {
		return receipt, err
	}
	if err := json.Unmarshal(response, &receipt); err != nil {
		return receipt, fmt.Errorf("this version of ringmaster cannot read the response: %w", err)
	}
	return receipt, nil
}

// commitTree is commit for a run with its descendants. It completes the result.
func (ec *erasureCommand) commitTree(ctx context.Context, nodes *nodeapi.Client, result *erased) error {
	root, tree := nodeapi.RunRef{Kind: result.Kind, ID: result.Key}, runTree{runs: nodeapi.RunReader{Nodes: nodes}}
	tree.erase = func(ctx context.Context, run nodeapi.RunRef) (protocol.ErasureReceipt, error) {
		receipt, err := ec.commit(ctx, nodes, protocol.ErasureRequest{Kind: run.Kind, Key: run.ID})
		if run == root {
			result.ErasureReceipt = receipt
		} else {
			result.Descendants = append(result.Descendants, run.Kind+"/"+run.ID)
		}
		return receipt, err
	}
	if err := tree.read(ctx, root); err != nil {
		return err
	}
	err := tree.eraseFrom(ctx, root)
	result.Related, result.MoreRelated = nil, false
	return err
}

func (ec *erasureCommand) erase(ctx context.Context, actor protocol.ErasureRequest, descendants, wait bool) error {
	if !utf8.ValidString(actor.Key) { // JSON would turn it into another key
		return exit.Errorf(exit.Usage, "the key %q is not valid UTF-8", actor.Key)
	}
	nodes, err := ec.connect()
	if err != nil {
		return err
	}
	defer nodes.Close()
	result, name := erased{ErasureRequest: actor}, actor.Kind+"/"+actor.Key
	if descendants {
		err = ec.commitTree(ctx, nodes, &result)
	} else {
		result.ErasureReceipt, err = ec.commit(ctx, nodes, actor)
	}
	if err != nil {
		return err
	}
	what, rest := name, ""
	if n := len(result.Descendants); n > 0 {
		what += " and " + english.Count(n, "descendant")
	} else if !result.AllPartitions {
		ec.partition = result.Partition
	}
	if ec.warnOfOtherRuns(name, &result) {
		rest = "; other runs may still have its data"
	}
	if result.RejectionsStay {
		ec.env.Say("if %s has rejected transactions, their other actors keep its messages; "+
			"run 'ringmaster upgrade finalize', then erase it again", name)
		rest += "; its rejections of transactions may stay"
	}
	if !result.Existed {
		ec.env.Say("%s had no state: it never had one, it was deleted earlier, or the key is wrong", name)
	}
	if wait {
		ec.env.Say("the erasure is committed; waiting until the nodes have removed the data from their files")
		if _, err := ec.await(ctx, nodes); err != nil {
			return err
		}
		result.Complete = true
		rest = ec.warnOfRetiredStores(ctx, nodes) + rest
	}
	return ec.env.Print(&ec.out, result, func(p *term.Page) {
		if result.Complete {
			p.Linef("erased %s from the files of all nodes%s", what, rest)
		} else {
			p.Linef("erasing %s; to see when it has left all files: %s", what, ec.waitCommand())
		}
	}, cli.Name(name))
}

func (ec *erasureCommand) waitCommand() string {
	if ec.partition == 0 {
		return "ringmaster erasures --wait"
	}
	return fmt.Sprintf("ringmaster erasures --partition %d --wait", ec.partition)
}

// Erasures returns the command 'erasures'.
func Erasures(env *cli.Env) *cobra.Command {
	ec := &erasureCommand{env: env}
	var wait bool
	c := &cobra.Command{
		Use:   "erasures",
		Short: "Show whether erased data has left the files of all nodes",
		Long: `After an actor is erased, with 'actor erase' or by a handler that calls
tx.Erase, each node still has to remove the data from its files. Until all
have done so, the erasure is pending. This command reports on all erasures so
far, and names the nodes that may still have erased data. It can't name the
erased actors, because the cluster keeps no list of them.

Exits with 8 while an erasure is pending, and with 4 if a partition does not
answer.`,
		Example: "  ringmaster erasures\n  ringmaster erasures --wait\n  ringmaster erasures --partition 17 -o json",
		Args:    cli.Between(0, 0, "no arguments"),
		RunE:    func(c *cobra.Command, _ []string) error { return ec.show(c.Context(), wait) },
	}
	ec.addFlags(c)
	c.Flags().BoolVar(&wait, "wait", false, "wait until the erasures so far are complete")
	c.Flags().Uint64Var(&ec.partition, "partition", 0, "report only on this partition")
	return c
}

func (ec *erasureCommand) show(ctx context.Context, wait bool) error {
	nodes, err := ec.connect()
	if err != nil {
		return err
	}
	defer nodes.Close()
	ask := ec.status
	if wait {
		ask = ec.await
	}
	s, err := ask(ctx, nodes)
	if err != nil {
		return err
	}
	var exception string
	if s.Complete && !s.Newest.IsZero() {
		exception = ec.warnOfRetiredStores(ctx, nodes)
	}
	names := cli.Names(s.Pending, func(p protocol.ErasurePartition) string { return strconv.FormatUint(p.Partition, 10) })
	switch err := ec.env.Print(&ec.out, s, func(p *term.Page) { erasuresText(p, &s, exception) }, names); {
	case err != nil || s.Complete:
		return err
	case len(s.Unanswered) > 0:
		return exit.Errorf(exit.Unavailable, "waiting for %s", awaited(&s))
	}
	return exit.Errorf(exit.Check, "waiting for %s", awaited(&s))
}

func (ec *erasureCommand) status(ctx context.Context, nodes *nodeapi.Client) (protocol.ErasureStatus, error) {
	return ec.statusOf(ctx, nodes, ec.partition)
}

// withOtherPurges is status, plus the purges that are pending in the other partitions that answer.
func (ec *erasureCommand) withOtherPurges(ctx context.Context, nodes *nodeapi.Client) (protocol.ErasureStatus, error) {
	s, err := ec.status(ctx, nodes)
	if err != nil || ec.partition == 0 {
		return s, err
	}
	all, err := ec.statusOf(ctx, nodes, 0)
	s.Pending = all.Pending
	for i := range s.Pending {
		if !s.Pending[i].TopicSends {
			s.Pending[i].SendsSince = time.Time{} // those are the sends of other actors
		}
	}
	return s, err
}

func (ec *erasureCommand) statusOf(ctx context.Context, nodes *nodeapi.Client, partition uint64) (protocol.ErasureStatus, error) {
	path := protocol.ErasuresPath
	if partition != 0 {
		path += fmt.Sprintf("?partition=%d", partition)
	}
	return nodeapi.Ask[protocol.ErasureStatus](ctx, nodes, http.MethodGet, path,
		map[string]string{apitypes.HeaderRequestTimeout: ec.remote.Timeout.String()})
}

// erasurePoll is the interval at which a command asks whether erasures are complete.
const erasurePoll = 500 * time.Millisecond

var errErasureTimeout = errors.New("--wait-timeout")

// await polls until the erasures so far are complete, and prints what it waits for. It outlasts restarts
// of the node that it asks.
func (ec *erasureCommand) await(ctx context.Context, nodes *nodeapi.Client) (protocol.ErasureStatus, error) {
	if ec.timeLimit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, ec.timeLimit, errErasureTimeout)
		defer cancel()
	}
	var wait protocol.ErasureWait
	// The sends of an erased actor start erasures in other partitions, so the wait has a second round.
	status, lastRound := ec.status, false
	for reported := "an answer"; ; {
		s, err := status(ctx, nodes)
		now := reported
		switch code := exit.Code(err); {
		case err == nil:
			s = wait.Left(s)
			if s.Complete && lastRound {
				return s, nil
			}
			if s.Complete {
				wait, status, lastRound = protocol.ErasureWait{}, ec.withOtherPurges, true
				continue
			}
			now = awaited(&s)
		case ctx.Err() != nil:
		case code != exit.Unreachable && code != exit.Unavailable && code != exit.Deadline:
			return s, err
		default:
			now = "an answer from " + strings.Join(ec.remote.Addrs, " or ")
		}
		if now != reported {
			ec.env.Say("waiting for %s", now)
		}
		reported = now
		if sched.Sleep(ctx, erasurePoll) == nil {
			continue
		}
		code, why := exit.Failed, "interrupted"
		if errors.Is(context.Cause(ctx), errErasureTimeout) {
			code = exit.Deadline
			why = fmt.Sprintf("timed out after %v (--wait-timeout)", ec.timeLimit)
		}
		return s, exit.Errorf(code, "%s while waiting for %s\n  the erasure continues; wait again with: %s",
			why, reported, ec.waitCommand())
	}
}

// awaited names what keeps erasures from being complete.
func awaited(s *protocol.ErasureStatus) string {
	nodes, sends := map[string]bool{}, false
	for _, p := range s.Pending {
		sends = sends || !p.SendsSince.IsZero()
		for _, n := range p.Nodes {
			nodes[nodeText(n)] = true
		}
	}
	list := slices.Sorted(maps.Keys(nodes))
	if sends {
		list = append(list, "undelivered sends of erased actors, or failing sends ahead of them (see 'ringmaster failing')")
	}
	if n := len(s.Unanswered); n > 0 {
		list = append(list, fmt.Sprintf("the answer of %s (%s)", english.Count(n, "partition"), s.Problem))
	}
	return strings.Join(list, ", ")
}

func nodeText(n protocol.ErasureNode) string {
	if n.Down {
		return n.Name + " (down)"
	}
	return n.Name
}

func erasuresText(p *term.Page, s *protocol.ErasureStatus, exception string) {
	switch {
	case s.Complete && s.Newest.IsZero():
		p.Linef("no actor has been erased")
	case s.Complete:
		p.Linef("complete: the erased data has left the files of all nodes%s", exception)
	case len(s.Pending) > 0:
		var rows [][]string
		for _, part := range s.Pending {
			var nodes []string
			for _, n := range part.Nodes {
				nodes = append(nodes, nodeText(n))
			}
			sends := "-"
			if !part.SendsSince.IsZero() {
				sends = "since " + part.SendsSince.Format(time.RFC3339)
			}
			rows = append(rows, []string{
				strconv.FormatUint(part.Partition, 10), part.Newest.Format(time.RFC3339), sends, cmp.Or(strings.Join(nodes, ", "), "-"),
			})
		}
		p.Table([]string{"PARTITION", "NEWEST ERASURE", "UNDELIVERED SENDS", "PENDING NODES"}, rows)
	}
}
