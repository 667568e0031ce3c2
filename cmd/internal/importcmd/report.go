package importcmd

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
)

// badShownMax limits the bad rows in the summary, and on the terminal if a file has them all.
const badShownMax = 100

// summary is the output of the command. Its counts include earlier runs.
type summary struct {
	DryRun   bool `json:"dry_run"`
	Finished bool `json:"finished"`
	// Rows counts the rows with a result, and Earlier the rows among them that earlier runs had counted.
	Rows    int64 `json:"rows"`
	Earlier int64 `json:"earlier"`
	// Counts maps each outcome to its number of good rows.
	Counts map[string]int64 `json:"counts"`
	Bad    int64            `json:"bad"`
	// BadRows lists the first bad rows of this run.
	BadRows []importer.Finding `json:"bad_rows"`
	BadFile string             `json:"bad_file,omitempty"`
	// InDoubt lists the rows whose outcome is unknown.
	InDoubt   []importer.Finding `json:"in_doubt"`
	Unchecked string             `json:"unchecked,omitempty"`
	Journal   string             `json:"journal,omitempty"`
	DurationS float64            `json:"duration_s"`
	// forgotten means that the cluster cannot resolve InDoubt.
	forgotten bool
}

// A reporter tells the user about an import. Only note may be called concurrently.
type reporter struct {
	env   *cli.Env
	o     *options
	in    *input
	began time.Time
	// before is the progress of earlier runs.
	before  importer.Progress
	badRows []importer.Finding

	mu     sync.Mutex
	line   *term.Progress
	closed bool
}

func newReporter(env *cli.Env, o *options, in *input) *reporter {
	return &reporter{env: env, o: o, in: in, began: time.Now(), line: env.Progress(), badRows: []importer.Finding{}}
}

// print writes a line that may contain user text.
func (r *reporter) print(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.closed {
		r.line.Clear()
		fmt.Fprintln(r.env.Err, term.Printable(text))
	}
}

func (r *reporter) note(text string) {
	if !r.env.Quiet {
		r.print(text)
	}
}

// close ends the output to standard error. The reader of the file may outlive the command.
func (r *reporter) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.line.Clear()
	r.closed = true
}

func (r *reporter) begin(j *importer.Journal) {
	r.before = j.State.Progress
	if r.before.Seen > 0 && r.before.Finished.IsZero() {
		r.note("continuing an interrupted import after " + quantity(rowsOf(&r.before), "row"))
	}
}

func (r *reporter) progress(p *importer.Progress) {
	rows := rowsOf(p)
	text := fmt.Sprintf("%s, %s bad, %s rows/s", quantity(rows, "row"), term.Thousands(p.Bad),
		term.Thousands(int64(float64(rows-rowsOf(&r.before))/time.Since(r.began).Seconds())))
	if r.in.size > 0 {
		text += fmt.Sprintf(", %d%% read", min(100, 100*r.in.read.Load()/r.in.size))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.line.Update(text)
}

func (r *reporter) bad(f importer.Finding) {
	shown := len(r.badRows) < badShownMax
	if shown {
		r.badRows = append(r.badRows, f)
	}
	if shown || r.o.dryRun {
		r.print(describe(f) + ": " + f.Reason)
	}
}

func describe(f importer.Finding) string {
	if f.Key == "" {
		return fmt.Sprint("line ", f.Line)
	}
	return fmt.Sprintf("line %d (%s/%s)", f.Line, f.Kind, term.Shortened(f.Key, 80))
}

func rowsOf(p *importer.Progress) int64 {
	rows := p.Bad
	for _, n := range p.Counts {
		rows += n
	}
	return rows
}

func quantity(n int64, noun string) string {
	if n != 1 {
		noun = english.Plural(noun)
	}
	return term.Thousands(n) + " " + noun
}

// end prints the summary, and returns the error of the command. err is the import's error, and flags lists
// the flags that an import of the bad rows needs in addition.
func (r *reporter) end(j *importer.Journal, flags []string, unknown []importer.Finding, err error) error {
	r.close()
	p := &j.State.Progress
	switch {
	case errors.Is(err, importer.ErrChanged):
		return r.changed(j)
	case errors.Is(err, importer.ErrClaimed):
		return exit.Errorf(exit.Usage,
			"another import has recently sent the same first rows to this cluster, or is still running; nothing was sent\n"+
				"  To continue it, use its journal (--journal). To import all rows once more, add --again.")
	case err != nil && p.Seen == 0:
		return err
	}
	s := r.summarize(j, err == nil, unknown)
	s.forgotten = errors.Is(err, importer.ErrInDoubt)
	printErr := r.env.Print(&r.o.out, s, func(page *term.Page) { r.text(page, s) }, func() []string { return []string{r.in.name} })
	if printErr != nil {
		return errors.Join(err, printErr)
	}
	if created := outcomes[actordata.Created]; s.Counts[created] > r.before.Counts[created] {
		r.env.Say("created actors start without timers, subscriptions to topics, watches or members; an export has none")
	}
	switch {
	case s.forgotten:
		return exit.Errorf(exit.Deadline,
			"the cluster no longer knows the outcome of %s; look at the actors, then run the command again with\n"+
				"  --in-doubt skip   to write such rows to the file of bad rows, or\n"+
				"  --in-doubt retry  to send them again, which may apply them twice", quantity(int64(len(unknown)), "row"))
	case err != nil || s.Bad == 0:
		return err
	case r.o.dryRun:
		return exit.Errorf(exit.Failed, "%s has %s", r.in.name, quantity(s.Bad, "bad row"))
	}
	return exit.Errorf(exit.Failed, "%s not imported\n  fix %s, then run: ringmaster import %s%s",
		quantity(s.Bad, "bad row"), s.BadFile, term.Quote(s.BadFile), strings.Join(append([]string{r.o.repeat}, flags...), " "))
}

func (r *reporter) summarize(j *importer.Journal, finished bool, unknown []importer.Finding) *summary {
	p := &j.State.Progress
	s := &summary{
		DryRun: r.o.dryRun, Finished: finished, Rows: rowsOf(p), Earlier: rowsOf(&r.before), Counts: map[string]int64{}, Bad: p.Bad,
		BadRows: r.badRows, InDoubt: append([]importer.Finding{}, unknown...), Journal: j.Path, DurationS: time.Since(r.began).Seconds(),
	}
	maps.Copy(s.Counts, p.Counts)
	if p.BadFile != "" {
		s.BadFile = filepath.Join(r.in.journalDir(), p.BadFile)
	}
	switch {
	case r.o.dryRun && r.o.method != "":
		s.Unchecked = "whether the handler accepts the rows, your permissions, the nodes' limits, and earlier imports"
	case r.o.dryRun:
		s.Unchecked = "the limits of a turn, and earlier imports"
	}
	return s
}

func (r *reporter) text(p *term.Page, s *summary) {
	var counts []string
	for _, outcome := range slices.Sorted(maps.Keys(s.Counts)) {
		counts = append(counts, term.Thousands(s.Counts[outcome])+" "+outcome)
		if s.DryRun && outcome != importer.Valid {
			counts[len(counts)-1] = term.Thousands(s.Counts[outcome]) + " would be " + outcome
		}
	}
	result := quantity(s.Rows, "row") + ": " + strings.Join(append(counts, term.Thousands(s.Bad)+" bad"), ", ")
	again := !r.before.Finished.IsZero()
	switch {
	case s.DryRun && !s.Finished:
		p.Linef("dry run stopped after %s", result)
	case s.DryRun:
		p.Linef("dry run of %s", result)
		p.Linef("not checked: %s", s.Unchecked)
	case !s.Finished:
		p.Linef("stopped after %s", result)
	case again && s.Rows == s.Earlier:
		p.Linef("already imported at %s, %s", r.before.Finished.Format(time.RFC3339), result)
		p.Linef("nothing was sent; to import all rows once more, add --again")
	default:
		p.Linef("imported %s, in %.1f s", result, s.DurationS)
		if s.Earlier > 0 {
			p.Linef("earlier runs had done %s of them", term.Thousands(s.Earlier))
		}
	}
	for _, f := range s.InDoubt {
		p.Data("outcome unknown: " + term.Printable(describe(f)))
	}
	switch {
	case s.Finished || s.DryRun || s.forgotten:
	case len(s.InDoubt) > 0:
		p.Linef("the cluster remembers outcomes for an hour; to continue, run the command again")
	default:
		p.Linef("to continue, run the command again")
	}
}

// changed explains why the rows cannot be imported with their journal.
func (r *reporter) changed(j *importer.Journal) error {
	p := &j.State.Progress
	text := fmt.Sprintf("%s, as these flags read it, differs from the rows that were imported before; nothing was sent\n", r.in.name)
	switch {
	case p.Finished.IsZero():
		text += fmt.Sprintf("  That import is unfinished. It has done the rows up to line %d, and sent none after line %d.\n"+
			"  To continue it, restore these lines and flags. To import all rows, also those that were applied,\n"+
			"  delete %s and add --again.", p.DoneLine, p.SeenLine, j.Path)
	case p.BadFile != "":
		text += fmt.Sprintf("  To import only the bad rows, fix and import %s.\n", filepath.Join(r.in.journalDir(), p.BadFile))
		fallthrough
	default:
		text += "  To import all rows, also any that were applied before, add --again."
	}
	return exit.Errorf(exit.Usage, "%s", text)
}
