package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/samples"
	"github.com/ringmaster/ringmaster/messages"
)

// releaseFilter selects the turns that a release ran, or only those that it got wrong.
type releaseFilter struct {
	name        string
	ifDifferent bool
	given       func(flag string) bool
	program     *samples.Program
}

// releaseCounts describes the turns that have changed the selected actors in the period.
type releaseCounts struct {
	// byRelease counts them. An unknown release has the name "".
	byRelease map[string]int
	// compared counts the selected release's turns that ran again.
	compared int
	// incomparable has its other turns by actor. The zero ID has those that count even after an erasure.
	incomparable map[actors.ActorID]incomparableTurns
	// mistakes is nil if the caller needs no list.
	mistakes mistakes
}

// incomparableActorsMax limits memory: without actors.KeepInputs, no turn of any actor is comparable. The turns of
// further actors are counted together, so they give exit code 9 even if their actor was erased since.
const incomparableActorsMax = 10_000

// incomparableTurns counts turns that did not run again. example is the first one, and cause says why.
type incomparableTurns struct {
	count   int
	example pointintime.Part
	cause   error
}

func (a incomparableTurns) plus(b incomparableTurns) incomparableTurns {
	if a.count == 0 || b.example.Time.Before(a.example.Time) {
		a.example, a.cause = b.example, b.cause
	}
	a.count += b.count
	return a
}

func (counts *releaseCounts) addIncomparable(t pointintime.Turn, cause error) {
	part := t.Part()
	id := part.Actor
	// A transaction has changed other actors too, so an erasure does not settle it.
	if inTransaction(t) || len(counts.incomparable) >= incomparableActorsMax {
		id = actors.ActorID{}
	}
	counts.incomparable[id] = counts.incomparable[id].plus(incomparableTurns{1, part, cause})
}

func (counts *releaseCounts) allIncomparable() (all incomparableTurns) {
	for _, turns := range counts.incomparable {
		all = all.plus(turns)
	}
	return all
}

func inTransaction(t pointintime.Turn) bool {
	return t.GetDecides() || t.GetLocal() != nil || t.GetCause().GetAtomic() != nil
}

var errNoInputs = errors.New("the archive lacks its inputs, which the log has only with actors.KeepInputs, and up to 64 KiB")

// erase drops the data of an erased actor. A handler's error may quote it.
func (counts *releaseCounts) erase(id actors.ActorID) {
	counts.mistakes.erase(id)
	delete(counts.incomparable, id) // nothing that these turns stored is left
	if rest := counts.incomparable[actors.ActorID{}]; rest.example.Actor == id && !errors.Is(rest.cause, errNoInputs) {
		rest.cause = errors.New("the cause is hidden, because the actor was erased")
		counts.incomparable[actors.ActorID{}] = rest
	}
}

func (r *releaseFilter) addFlags(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&r.name, "release", "", "undo the turns that the release with this `name` ran")
	f.BoolVar(&r.ifDifferent, "if-different", false, "undo only the release's turns that would store other data with this program")
	r.given = f.Changed
	cli.DisableVariables(f, "release", "if-different")
	c.MarkFlagsMutuallyExclusive("repair", "release")
}

func (r *releaseFilter) prepare(env *cli.Env, kind string) error {
	r.name = strings.TrimSpace(r.name)
	switch {
	case r.name == "" && (r.ifDifferent || r.given("release")): // an unset shell variable must not select all releases
		return exit.Errorf(exit.Usage, "name the release with --release; 'ringmaster releases' lists them")
	case !r.ifDifferent:
		return nil
	case env.Behavior(kind) == nil:
		return exit.Errorf(exit.Usage, "--if-different runs the handlers of %s, which this program lacks; use the fixed program", kind)
	case r.name == machine.Release():
		return exit.Errorf(exit.Usage, "this program is release %s; run --if-different with the fixed program", r.name)
	}
	r.program = samples.NewProgram(env.Behaviors)
	r.program.TimeLimit = samples.DefaultTimeLimit
	return nil
}

func (r *releaseFilter) close() {
	if r.program != nil {
		r.program.Close()
	}
}

func (r *releaseFilter) flags() (flags []string) {
	if r.name != "" {
		flags = []string{"--release", r.name}
	}
	if r.ifDifferent {
		flags = append(flags, "--if-different")
	}
	return flags
}

// text describes the selection, together with some methods.
func (r *releaseFilter) text(methods []string) string {
	text := strings.Join(methods, ", ")
	if r.name != "" {
		text = strings.TrimPrefix(text+" of release "+r.name, " of ")
	}
	if r.ifDifferent {
		text = "the wrong turns of " + text
	}
	return text
}

// checkDeploys warns if the release ran before the archive's start, or still runs, and checks its builds.
func (s *turnSelection) checkDeploys(ctx context.Context, nodes *nodeapi.Client, earliest time.Time) error {
	r, env := &s.byRelease, s.env
	view, _ := nodeapi.Get[apitypes.ReleasesView](ctx, nodes, apitypes.ReleasesPath) // the repair does not need it
	for _, release := range view.Releases {
		if release.Name != r.name {
			continue
		}
		if release.Started.Before(earliest) && !r.given("since") {
			fmt.Fprintf(env.Err, "warning: release %s started at %s, but the archive has its turns only from %s on\n",
				r.name, clockText(release.Started), clockText(earliest))
		}
		if len(release.Nodes) > 0 {
			fmt.Fprintf(env.Err, "warning: release %s still runs on %s; its later turns need another repair\n",
				r.name, strings.Join(release.Nodes, ", "))
		}
		if err := s.checkBuilds(release.Builds); err != nil {
			return err
		}
	}
	return nil
}

// checkBuilds refuses a name that stands for different code in the period. The log can't tell their turns apart.
func (s *turnSelection) checkBuilds(periods []apitypes.BuildPeriod) error {
	checksums := map[string]bool{}
	var inPeriod []apitypes.BuildPeriod
	differ := false
	var lines []string
	for _, p := range periods {
		endedBefore := !p.Ended.IsZero() && !p.Ended.After(s.since.Time)
		startedAfter := !s.until.Time.IsZero() && !p.Started.Before(s.until.Time)
		if endedBefore || startedAfter {
			continue
		}
		checksums[p.Checksum] = true
		for _, other := range inPeriod {
			differ = differ || !p.SameCode(other)
		}
		inPeriod = append(inPeriod, p)
		since, until := p.Started, "now"
		if since.Before(s.since.Time) {
			since = s.since.Time
		}
		if !p.Ended.IsZero() {
			until = cli.ExactTime(p.Ended)
		}
		name := term.Printable(cmp.Or(p.Checksum, "unknown"))
		lines = append(lines, fmt.Sprintf("  build %s: --since %s --until %s\n", name, cli.ExactTime(since), until))
	}
	if !differ || s.byRelease.ifDifferent || s.approximate {
		return nil
	}
	return exit.Errorf(exit.Check, "%d different builds ran as release %s, so nothing was changed\n%s"+
		"  choose a period with only the bad one, or use --if-different; --approximate selects all builds in the period",
		len(checksums), s.byRelease.name, strings.Join(lines, ""))
}

// marker returns pointintime.Config.Mark for one replay.
func (s *turnSelection) marker(counts *releaseCounts) func(pointintime.Turn) bool {
	r := &s.byRelease
	if r.name == "" {
		return nil
	}
	counts.byRelease = map[string]int{}
	counts.incomparable = map[actors.ActorID]incomparableTurns{}
	return func(t pointintime.Turn) bool {
		if t.GetErasure() != nil {
			counts.erase(t.Part().Actor)
		}
		if t.GetRejection() != nil || !protocol.IsHandler(t.GetMethod()) || !s.inScope(t.Part()) {
			return false
		}
		undoable := t.GetErasure() == nil && (inTransaction(t) || protocol.ChangesData(t.Turn))
		if undoable {
			counts.byRelease[t.Release]++
		}
		return t.Release == r.name && (!r.ifDifferent || r.storedOtherData(t, undoable, counts))
	}
}

// storedOtherData runs a turn again, and records its mistake. A turn that is not undoable needs no verdict.
func (r *releaseFilter) storedOtherData(t pointintime.Turn, undoable bool, counts *releaseCounts) bool {
	s, c, err := r.compare(t)
	if err != nil {
		if undoable {
			counts.addIncomparable(t, err)
		}
		return false
	}
	counts.compared++
	if len(c.Differences) == 0 {
		return false
	}
	m := otherEffects
	switch {
	case c.ChangesData() && undoable:
		m = otherData
	case c.ChangesData():
		m = noData
	}
	if counts.mistakes != nil {
		counts.mistakes.add(m, t, r.program, s, c.Differences)
	}
	return m == otherData
}

// compare runs a turn again. A failure says nothing about the correct result.
func (r *releaseFilter) compare(t pointintime.Turn) (s *messages.TurnSample, c samples.Comparison, err error) {
	if len(t.GetSample()) == 0 {
		return nil, c, errNoInputs
	}
	s = &messages.TurnSample{}
	if err := proto.Unmarshal(t.GetSample(), s); err != nil {
		return nil, c, err
	}
	c = r.program.Compare(s)
	if failure := c.Result.GetFailure(); failure != "" {
		return nil, c, errors.New("it fails with this program: " + failure)
	}
	return s, c, c.Incomparable
}

// report lists the wrong turns, and says what the filter has left out.
func (r *releaseFilter) report(env *cli.Env, format string, counts *releaseCounts) error {
	if err := counts.mistakes.print(env, format); err != nil {
		return err
	}
	if n := counts.byRelease[""]; n > 0 {
		fmt.Fprintf(env.Err, "warning: the archive lacks the release of %s from before feature level 5; select them with --method\n",
			english.Count(n, "turn"))
	}
	if counts.compared > 0 {
		env.Say("ran %s of release %s again: %d would store other data",
			english.Count(counts.compared, "turn"), r.name, counts.mistakes[otherData].count)
	}
	if n := counts.mistakes[noData].count; n > 0 {
		fmt.Fprintf(env.Err, "warning: %s stored nothing, unlike this program; repeat those commands\n", english.Count(n, "turn"))
	}
	if n := counts.mistakes[otherEffects].count; n > 0 {
		fmt.Fprintf(env.Err, "warning: %s would differ only in replies or effects that a repair does not undo\n", english.Count(n, "turn"))
	}
	if all := counts.allIncomparable(); all.count > 0 {
		t := all.example
		example := term.Printable(fmt.Sprintf("%s of %s at %s: %v", t.Method, t.Actor, clockText(t.Time), all.cause))
		fmt.Fprintf(env.Err, "warning: cannot compare %s, such as %s\n", english.Count(all.count, "turn"), example)
	}
	return nil
}

// incomplete returns an error if wrong turns may remain.
func (counts *releaseCounts) incomplete() error {
	all := counts.allIncomparable()
	if all.count == 0 {
		return nil
	}
	return exit.Errorf(exit.Incomplete, "left %s that may be wrong; select them with --method or --only, without --if-different",
		english.Count(all.count, "turn"))
}

// noMatch returns the error of a filter that has selected nothing. scope names the actors and the period.
func (r *releaseFilter) noMatch(counts *releaseCounts, methods []string, scope string) error {
	if err := counts.incomplete(); err != nil {
		return err
	}
	if len(counts.mistakes) > 0 {
		return exit.Errorf(exit.NotFound, "found nothing to undo: the wrong turns of release %s stored no wrong data", r.name)
	}
	if counts.compared > 0 {
		return exit.Errorf(exit.NotFound,
			"this program would store the same data as release %s; check that it has the fix, and that the fix is in this kind", r.name)
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(counts.byRelease)), func(name string) bool { return name == "" })
	return exit.Errorf(exit.NotFound, "found no change by %s to %s; releases with such changes: [%s]",
		term.Printable(r.text(methods)), scope, term.Printable(strings.Join(names, ", ")))
}
