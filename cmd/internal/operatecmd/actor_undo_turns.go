package operatecmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// turnSelection has the flags that select the turns to undo: those of some methods in a period, or those of a repair.
type turnSelection struct {
	env    *cli.Env
	source cli.BackupSource
	from   string
	// id has no key for a whole kind.
	id           actors.ActorID
	methods      []string
	since, until cli.TimeFlag
	repair       string
}

func (s *turnSelection) addFlags(c *cobra.Command) {
	s.source.AddFlags(c)
	f := c.Flags()
	f.StringSliceVar(&s.methods, "method", nil, "undo the turns of this `method`, as 'actor history' names it; repeatable")
	f.Var(&s.since, "since", "the start of the period, such as 14:05 or -30m")
	f.Var(&s.until, "until", "the end of the period: the time of the fix, now, or latest to not wait for the archive")
	f.StringVar(&s.repair, "repair", "", "undo the repair with this `ID` instead")
	f.StringVar(&s.from, "from", "", "the `location` of the archive; default: that of the backup schedule")
	cli.DisableVariables(f, "method", "since", "until", "repair", "from")
	c.MarkFlagsMutuallyExclusive("repair", "method")
	c.MarkFlagsMutuallyExclusive("repair", "since")
}

// check reads the argument, and rejects flags that select nothing.
func (s *turnSelection) check(arg string) (err error) {
	s.id, err = kindOrActor(arg)
	switch {
	case err != nil:
	case s.repair != "":
		s.since.Time, err = timeOfRepair(s.repair)
	case len(s.methods) == 0 || !s.since.IsSet():
		err = exit.Errorf(exit.Usage, "name the turns to undo with --method and --since, or with --repair")
	case s.since.Latest || s.since.Time.After(time.Now()):
		err = exit.Errorf(exit.Usage, "--since %s is not in the past; for another day, write the date or 'yesterday 14:05'", s.since.Text)
	case !s.until.Time.IsZero() && s.until.Time.Before(s.since.Time):
		err = exit.Errorf(exit.Usage, "--until %s is before --since %s", s.until.Text, s.since.Text)
	}
	return err
}

// selects reports whether a turn from the start of the period on is one to undo.
func (s *turnSelection) selects(t actordata.Turn) bool {
	switch {
	case !s.until.Time.IsZero() && t.Time.After(s.until.Time):
		return false
	case s.repair != "":
		return protocol.RepairOf(t.Turn) == s.repair
	}
	return slices.Contains(s.methods, t.GetMethod())
}

// text describes the selection in an archive that ends at a time.
func (s *turnSelection) text(end time.Time) string {
	if s.repair != "" {
		return "repair " + s.repair
	}
	return term.Printable(strings.Join(s.methods, ", ")) + " " + s.periodText(end)
}

func (s *turnSelection) periodText(end time.Time) string {
	return "from " + clockText(s.since.Time) + " to " + clockText(s.endBy(end))
}

// endBy returns the end of the period, or a limit if that is earlier.
func (s *turnSelection) endBy(limit time.Time) time.Time {
	if until := s.until.Time; !until.IsZero() && until.Before(limit) {
		return until
	}
	return limit
}

// exactFlags returns flags that select the same turns at any later time, for an archive that ends at a time now.
func (s *turnSelection) exactFlags(end time.Time) (flags []string) {
	if s.repair != "" {
		return []string{"--repair", s.repair}
	}
	for _, method := range s.methods {
		flags = append(flags, "--method", method)
	}
	return append(flags, "--since", cli.ExactTime(s.since.Time), "--until", cli.ExactTime(s.endBy(end)))
}

// selectedTurns is what the archive has about a selection.
type selectedTurns struct {
	// base has the actors at the start of the period, and turns all their later changes, up to end.
	base  *actordata.KindCopy
	turns *actordata.TurnSorter
	end   time.Time
	// changed has the methods whose turns changed an actor, with true if one of these turns is selected.
	changed map[string]bool
	// These count the other effects of the selected turns.
	sends, tasks, events, timers int
	// inTransactions counts the selected turns that changed their actor as a part of a transaction.
	inTransactions int
}

func (f *selectedTurns) close() {
	f.base.Close()
	f.turns.Close()
}

func (f *selectedTurns) effectsText() string {
	var list []string
	for i, n := range []int{f.sends, f.tasks, f.events, f.timers} {
		if n > 0 {
			list = append(list, english.Count(n, []string{"send", "task", "event", "timer change"}[i]))
		}
	}
	return strings.Join(list, ", ")
}

// read reads the archive from the start of the period to its end, because later turns matter too. The caller closes the result.
func (s *turnSelection) read(ctx context.Context, nodes *nodeapi.Client) (*selectedTurns, error) {
	for i, flag := range []*cli.TimeFlag{&s.since, &s.until} {
		if flag.IsSet() && !flag.Latest {
			flag.Explain(s.env, []string{"since", "until"}[i])
		}
	}
	now, err := s.awaitArchive(ctx, nodes)
	if err != nil {
		return nil, err
	}
	archive, err := s.source.OpenOwnArchive(ctx, nodes, s.from)
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	if err := s.checkCovered(archive, now); err != nil {
		return nil, err
	}
	f := &selectedTurns{changed: map[string]bool{}}
	f.base, err = actordata.NewKindCopy(s.id.Kind, s.id.Key, "")
	if err != nil {
		return nil, err
	}
	f.turns, err = actordata.NewTurnSorter(s.id.Kind)
	if err != nil {
		f.base.Close()
		return nil, err
	}
	if err := s.replay(ctx, archive, f); err != nil {
		f.close()
		return nil, err
	}
	return f, nil
}

// awaitArchive waits for a limited time until the archive has all turns that were acknowledged before now, which it returns.
func (s *turnSelection) awaitArchive(ctx context.Context, nodes *nodeapi.Client) (now time.Time, err error) {
	a, err := askArchiving(ctx, nodes)
	switch {
	case err != nil || s.until.Latest || a.Archive == nil:
		return time.Now(), err
	case s.from == "" && len(a.Schedule.Recipients) > 0 && len(s.source.IdentityFiles) == 0: // before the wait, not after it
		return now, cli.ExplainBackupError(fmt.Errorf("the archive in %s: %w", a.Schedule.Location, backups.ErrNoIdentity))
	}
	now, interval := a.now, a.Schedule.LogEvery()
	s.env.Say("waiting for the archive, which is written every %s", term.ShortDuration(interval.String()))
	deadline := time.Now().Add(interval + nodes.Remote.Timeout)
	for err == nil && a.Archive != nil && a.Archive.RecoveryPoint.Before(now) && time.Now().Before(deadline) {
		err = sched.Sleep(ctx, pollInterval)
		if err == nil {
			a, err = askArchiving(ctx, nodes)
		}
	}
	return now, err
}

// checkCovered returns an error if the archive lacks a part of the period.
func (s *turnSelection) checkCovered(archive *pointintime.Archive, now time.Time) error {
	switch earliest, latest := archive.Earliest(), archive.Latest(); {
	case s.since.Time.Before(earliest) && s.repair != "":
		return exit.Errorf(exit.NotFound, "the archive is complete only from %s on, which is after repair %s",
			clockText(earliest), s.repair)
	case s.since.Time.Before(earliest):
		return exit.Errorf(exit.NotFound, "the archive is complete only from %s on; to undo the turns from then on, pass --since %s\n"+
			"  for a period before a gap, pass --until, and name a backup from before the gap with --from",
			clockText(earliest), cli.ExactTime(earliest))
	case s.since.Time.After(latest):
		return exit.Errorf(exit.Unavailable, "the archive ends at %s, before the period; see 'ringmaster backup schedule show'",
			clockText(latest))
	case latest.Before(s.endBy(now)) && !s.until.Latest:
		return exit.Errorf(exit.Unavailable, "the archive ends at %s; see 'ringmaster backup schedule show'\n"+
			"  to undo only the turns up to then, pass --until latest", clockText(latest))
	}
	return nil
}

// replay fills f.
func (s *turnSelection) replay(ctx context.Context, archive *pointintime.Archive, f *selectedTurns) error {
	progress := s.env.Progress()
	state, err := archive.Replay(ctx, pointintime.Config{
		At: archive.Latest(), Since: s.since.Time, Only: s.id,
		Keep: func(t pointintime.Turn) (bool, error) {
			if t.Time.Before(s.since.Time) {
				return true, nil
			}
			return false, s.take(f, actordata.Turn{Turn: t.Turn, Time: t.Time})
		},
		Progress: func(_ uint64, at time.Time) { progress.Update("read the archive up to " + clockText(at)) },
	})
	progress.Clear()
	if err != nil {
		return cli.ExplainBackupError(err)
	}
	defer state.Close()
	f.end = state.Reached
	m := state.Manifest()
	if checkLost(s.env, m.GetLost(), false) != nil || checkSkipped(s.env, m, s.id, false) != nil {
		// The repair would take the missing actors for new ones, and delete them.
		return exit.Errorf(exit.Check, "the base backup %s lacks lost or damaged actors; name an older backup with --from",
			term.Printable(state.Base))
	}
	if err := s.checkMatches(f); err != nil {
		return err
	}
	return copyBackup(ctx, s.env, state, f.base, s.id)
}

// take takes a turn from the start of the period on.
func (s *turnSelection) take(f *selectedTurns, t actordata.Turn) error {
	selected := s.selects(t)
	if selected {
		f.sends, f.tasks, f.events = f.sends+len(t.GetSends()), f.tasks+len(t.GetWorks()), f.events+len(t.GetEvents())
		for _, c := range t.GetTimers() {
			if c.GetName() != protocol.ExpiryTimer {
				f.timers++
			}
		}
	}
	if !actordata.Changes(t.Turn) {
		return nil
	}
	if selected && (t.GetDecides() || t.GetCause().GetAtomic() != nil) {
		f.inTransactions++
	}
	f.changed[t.GetMethod()] = f.changed[t.GetMethod()] || selected
	return f.turns.Add(t)
}

// checkMatches returns an error if no selected turn has changed an actor, and warns of each method without such a turn.
func (s *turnSelection) checkMatches(f *selectedTurns) error {
	target := "any " + s.id.Kind
	if s.id.Key != "" {
		target = term.Printable(s.id.String())
	}
	switch {
	case slices.Contains(slices.Collect(maps.Values(f.changed)), true):
	case s.repair != "":
		return exit.Errorf(exit.NotFound, "repair %s has not changed %s up to %s", s.repair, target, clockText(f.end))
	default:
		return exit.Errorf(exit.NotFound, "no turn of %s changed %s %s; methods with changes since its start: [%s]",
			term.Printable(strings.Join(s.methods, " or ")), target, s.periodText(f.end),
			term.Printable(strings.Join(slices.Sorted(maps.Keys(f.changed)), ", ")))
	}
	for _, method := range s.methods {
		if !f.changed[method] {
			fmt.Fprintf(s.env.Err, "warning: no turn of %s changed %s in this period\n", term.Printable(method), target)
		}
	}
	return nil
}
