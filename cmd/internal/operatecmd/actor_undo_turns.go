package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"iter"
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
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// turnSelection has the flags that select the turns to undo: those of some methods or of a release in a period, or
// those of a repair.
type turnSelection struct {
	env    *cli.Env
	source cli.BackupSource
	from   string
	repairScope
	overwrite    bool
	methods      []string
	since, until cli.TimeFlag
	repair       string
	byRelease    releaseFilter
	related      laterRelations
	// unread is nil if the archive has all turns from before the command.
	unread *unreadTurns
}

func (s *turnSelection) addFlags(c *cobra.Command) {
	s.source.AddFlags(c)
	s.addScopeFlags(c)
	f := c.Flags()
	f.StringSliceVar(&s.methods, "method", nil, "undo the turns of this `method`, as 'actor history' names it; repeatable")
	f.Var(&s.since, "since", "the start of the period, such as 14:05 or -30m")
	f.Var(&s.until, "until", "the end of the period: the time of the fix, now, or latest to not wait for the archive")
	f.StringVar(&s.repair, "repair", "", "undo the repair with this `ID` instead")
	f.StringVar(&s.from, "from", "", "the `location` of the archive; default: that of the backup schedule")
	s.byRelease.addFlags(c)
	f.Lookup("approximate").Usage += ", or a release with several builds"
	cli.DisableVariables(f, "method", "since", "until", "repair", "from")
	c.MarkFlagsMutuallyExclusive("repair", "method")
	c.MarkFlagsMutuallyExclusive("repair", "since")
}

// check reads the argument, and rejects flags that select nothing.
func (s *turnSelection) check(arg string) (err error) {
	s.related = laterRelations{}
	err = s.parse(arg)
	if err == nil {
		err = s.byRelease.prepare(s.env, s.id.Kind)
	}
	switch {
	case err != nil:
	case s.repair != "":
		s.since.Time, err = timeOfRepair(s.repair)
	case s.byRelease.name == "" && (len(s.methods) == 0 || !s.since.IsSet()):
		err = exit.Errorf(exit.Usage, "name the turns to undo with --method and --since, with --release, or with --repair")
	case s.since.Latest || s.since.Time.After(time.Now()):
		err = exit.Errorf(exit.Usage, "--since %s is not in the past; for another day, write the date or 'yesterday 14:05'", s.since.Text)
	case !s.until.Time.IsZero() && s.until.Time.Before(s.since.Time):
		err = exit.Errorf(exit.Usage, "--until %s is before --since %s", s.until.Text, s.since.Text)
	}
	return err
}

// selects reports whether a turn is one to undo, whatever its transaction.
func (s *turnSelection) selects(t pointintime.Part) bool {
	return s.inScope(t) && (t.Marked || s.byRelease.name == "")
}

// inScope is selects without the release.
func (s *turnSelection) inScope(t pointintime.Part) bool {
	switch {
	case !s.names(t.Actor), t.Time.Before(s.since.Time), !s.until.Time.IsZero() && t.Time.After(s.until.Time):
		return false
	case s.repair != "":
		return t.Repair == s.repair
	}
	return len(s.methods) == 0 || slices.Contains(s.methods, t.Method)
}

// damage iterates over the actors with a selected turn.
func (s *turnSelection) damage(f *selectedTurns) iter.Seq2[*actordata.Damage, error] {
	return actordata.FindDamage(f.base, f.turns, s.selectsSorted)
}

// selectsSorted is selects for a turn of a sorter.
func (s *turnSelection) selectsSorted(t actordata.Turn) bool { return s.selects(s.partOf(t)) }

// partOf summarizes a turn of a sorter, which lacks its kind.
func (s *turnSelection) partOf(t actordata.Turn) pointintime.Part {
	part := pointintime.Turn{Turn: t.Turn, Time: t.Time, Marked: t.Marked}.Part()
	part.Actor.Kind = s.id.Kind
	return part
}

// text describes the selection in an archive that ends at a time.
func (s *turnSelection) text(end time.Time) string {
	if s.repair != "" {
		return "repair " + s.repair
	}
	return term.Printable(s.byRelease.text(s.methods)) + " " + s.periodText(end)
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
		flags = []string{"--repair", s.repair}
		if s.until.IsSet() {
			flags = append(flags, "--until", cli.ExactTime(s.endBy(end)))
		}
		return flags
	}
	flags = s.byRelease.flags()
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
	sends, tasks, cancellations, events, timers int
	relations                                   relationChanges
	ofRelease                                   releaseCounts
	// receivers has the kinds and methods of the sends.
	receivers map[string]bool
	// transacts is set if any actor of the kind has taken part in a transaction since the base backup.
	transacts bool
	// plan undoes the turns of the actors in transactions. With --split-transactions it is empty, and splits is used.
	plan   *undoPlan
	splits splitFinder
}

func (f *selectedTurns) close() {
	f.base.Close()
	f.turns.Close()
	f.plan.close()
}

func (f *selectedTurns) effectsText() string {
	names := []string{"send", "task", "task cancellation", "event", "timer change"}
	var list []string
	for i, n := range []int{f.sends, f.tasks, f.cancellations, f.events, f.timers} {
		if n > 0 {
			list = append(list, english.Count(n, names[i]))
		}
	}
	return strings.Join(list, ", ")
}

// read reads the archive from the start of the period to its end, because later turns matter too. The caller closes the result.
func (s *turnSelection) read(ctx context.Context, nodes *nodeapi.Client, cluster actors.Client) (*selectedTurns, error) {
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
	if s.byRelease.name != "" {
		s.since.Time = cmp.Or(s.since.Time, archive.Earliest())
		if err := s.checkDeploys(ctx, nodes, archive.Earliest()); err != nil {
			return nil, err
		}
	}
	if err := s.checkCovered(archive, now); err != nil {
		return nil, err
	}
	if archive.Latest().Before(now) {
		s.unread = &unreadTurns{nodes: nodes, cluster: cluster}
	}
	f := &selectedTurns{changed: map[string]bool{}, receivers: map[string]bool{}, plan: newUndoPlan(s), splits: newSplitFinder()}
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
	case err != nil:
		return now, err
	case s.until.Latest || a.Archive == nil:
		return a.now, nil
	case s.from == "" && len(a.Schedule.Recipients) > 0 && len(s.source.IdentityFiles) == 0: // before the wait, not after it
		return now, cli.ExplainBackupError(fmt.Errorf("the archive in %s: %w", a.Schedule.Location, backups.ErrNoIdentity))
	}
	return a.now, a.await(ctx, s.env, nodes)
}

// checkCovered returns an error if the archive lacks a part of the period.
func (s *turnSelection) checkCovered(archive *pointintime.Archive, now time.Time) error {
	earliest := archive.Earliest()
	switch latest := archive.Latest(); {
	case s.since.Time.Before(earliest) && s.repair != "":
		return exit.Errorf(exit.NotFound, "the archive is complete only from %s on, which is after repair %s\n"+
			"  for a repair before a gap, pass --until latest, and name a backup from before the gap with --from",
			clockText(earliest), s.repair)
	case s.since.Time.Before(earliest):
		return exit.Errorf(exit.NotFound, "the archive is complete only from %s on; to undo the turns from then on, pass --since %s\n"+
			"  for a period before a gap, pass --until, and name a backup from before the gap with --from\n"+
			"  if this cluster comes from a restore, it cannot undo the turns of the earlier cluster",
			clockText(earliest), cli.ExactTime(earliest))
	case s.since.Time.After(latest) && s.from != "":
		return exit.Errorf(exit.Unavailable, "the archive ends at %s, before the period; for a newer archive, omit --from",
			clockText(latest))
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
	f.ofRelease.mistakes = mistakes{}
	state, err := s.replayWith(ctx, archive, pointintime.Config{
		Only: s.id, Transactions: func(tx *pointintime.Transaction) { s.takeTransaction(f, tx) },
		Mark: s.marker(&f.ofRelease),
		Keep: func(t pointintime.Turn) (bool, error) {
			if t.Time.Before(s.since.Time) {
				return true, nil
			}
			return false, s.take(f, t)
		},
	})
	if err != nil {
		return err
	}
	defer state.Close()
	f.end, f.plan.end = state.Reached, state.Reached
	if s.unread != nil {
		s.unread.since = f.end
		s.unread.findErasures(ctx, s.env, archive)
		for id := range s.unread.erased {
			f.ofRelease.erase(id)
		}
	}
	if err := s.checkTimes(state); err != nil {
		return err
	}
	if err := s.checkMatches(f); err != nil {
		return err
	}
	if err := copyBackup(ctx, s.env, state, f.base, s.id); err != nil {
		return err
	}
	return f.plan.load(ctx, archive, f.countEffects)
}

// replayWith replays the archive from a backup before the period up to its end. The caller closes the result.
func (s *turnSelection) replayWith(ctx context.Context, archive *pointintime.Archive, cfg pointintime.Config) (*pointintime.State, error) {
	cfg.At = archive.Latest()
	cfg.Since = s.since.Time
	state, err := s.env.Replay(ctx, archive, cfg)
	if err != nil {
		return nil, err
	}
	if m := state.Manifest(); checkLost(s.env, m.GetLost(), false) != nil || checkSkipped(s.env, m, cfg.Only, false) != nil {
		state.Close()
		// The repair would take the missing actors for new ones, and delete them.
		return nil, exit.Errorf(exit.Check, "the base backup %s lacks lost or damaged actors; name an older backup with --from",
			term.Printable(state.Base))
	}
	return state, nil
}

// checkTimes reports the ends of the period that a wrong clock blurs. Undated turns count as late, so only a blurred start
// can cost good changes.
func (s *turnSelection) checkTimes(state *pointintime.State) error {
	if doubt := cli.DoubtAbout(state, "until", s.until.Time); doubt != "" {
		fmt.Fprintln(s.env.Err, "warning:", doubt)
	}
	doubt := cli.DoubtAbout(state, "since", s.since.Time)
	if doubt == "" || s.repair != "" {
		return nil
	}
	fmt.Fprintln(s.env.Err, "warning:", doubt)
	return s.refuseDoubt("since")
}

// take takes a turn from the start of the period on.
func (s *turnSelection) take(f *selectedTurns, t pointintime.Turn) error {
	part := t.Part()
	s.see(part.Actor)
	s.revived.add(t, s.since.Time)
	selected := s.selects(part)
	s.related.add(t.Turn, part, selected)
	if selected {
		f.countEffects(t.Turn)
	}
	if selected && len(turnview.RelationChanges(t.Turn)) > 0 { // the repair must say that these stay
		f.changed[part.Method] = true
	}
	if !protocol.ChangesData(t.Turn) {
		return nil
	}
	if s.split {
		s.memory.take(f.splits.add(part.Actor, t.Transaction, selected))
	}
	if err := s.memory.check(); err != nil {
		return err
	}
	f.changed[part.Method] = f.changed[part.Method] || selected
	return f.turns.Add(actordata.Turn{Turn: t.Turn, Time: t.Time, Marked: t.Marked})
}

// takeTransaction takes any transaction after the base backup. One selected turn selects all its turns.
func (s *turnSelection) takeTransaction(f *selectedTurns, tx *pointintime.Transaction) {
	for _, part := range tx.Parts {
		s.see(part.Actor)
		f.transacts = f.transacts || part.Actor.Kind == s.id.Kind
		switch {
		case s.split:
		case s.selects(part):
			f.changed[part.Method] = true
			f.plan.selectTransaction(tx)
		case s.overwrite && part.Changed && s.names(part.Actor) && (part.Time.IsZero() || !part.Time.Before(s.since.Time)):
			f.plan.include(part.Actor)
		}
	}
}

func (f *selectedTurns) countEffects(t *messages.Turn) {
	f.relations.add(t)
	f.tasks += len(t.GetWorks())
	f.cancellations += len(t.GetCanceledTasks()) + len(t.GetStoppedTasks())
	f.events += len(t.GetEvents())
	for _, send := range t.GetSends() {
		if !actordata.IsOwnSend(send) {
			continue
		}
		f.sends++
		receiver := send.GetKind() + " " + send.GetMethod()
		if send.GetKind() == protocol.TopicKind {
			name, _, _ := strings.Cut(send.GetKey(), "/") // without its key, like a kind
			receiver = "the subscribers of " + name
		}
		f.receivers[receiver] = true
	}
	for _, c := range t.GetTimers() {
		if !protocol.IsRuntimeTimer(c) {
			f.timers++
		}
	}
}

// checkMatches returns an error if no selected turn has changed an actor, and warns of each method without such a turn.
func (s *turnSelection) checkMatches(f *selectedTurns) error {
	target := "any " + s.id.Kind
	if s.id.Key != "" {
		target = term.Printable(s.id.String())
	}
	if err := s.byRelease.report(s.env, s.output.Format, &f.ofRelease); err != nil {
		return err
	}
	switch {
	case slices.Contains(slices.Collect(maps.Values(f.changed)), true):
	case s.repair != "":
		return exit.Errorf(exit.NotFound, "repair %s has not changed %s up to %s", s.repair, target, clockText(f.end))
	case s.byRelease.name != "":
		return s.byRelease.noMatch(&f.ofRelease, s.methods, target+" "+s.periodText(f.end))
	default:
		return exit.Errorf(exit.NotFound, "no turn of %s changed %s %s; methods with changes since its start: [%s]",
			term.Printable(strings.Join(s.methods, " or ")), target, s.periodText(f.end),
			term.Printable(strings.Join(slices.Sorted(maps.Keys(f.changed)), ", ")))
	}
	for _, method := range s.methods {
		if !f.changed[method] && !s.byRelease.ifDifferent {
			fmt.Fprintf(s.env.Err, "warning: no turn of %s changed %s in this period\n", term.Printable(method), target)
		}
	}
	return nil
}
