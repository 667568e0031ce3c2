package operatecmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
)

// repairLine is one result of a repair, as JSON.
type repairLine struct {
	// Type is actor, transaction, turn or summary.
	Type   string `json:"type"`
	Action string `json:"action,omitempty"`
	DryRun bool   `json:"dry_run"`
	Actor  string `json:"actor,omitempty"`
	Detail string `json:"detail,omitempty"`
	// Time and Turns are those of a transaction or a turn.
	Time  time.Time  `json:"time,omitzero"`
	Turns []turnLine `json:"turns,omitempty"`
	// The summary counts results by their action, and has the commands that undo and continue the repair.
	Actors       map[string]int `json:"actors,omitempty"`
	Transactions map[string]int `json:"transactions,omitempty"`
	Undo         string         `json:"undo,omitempty"`
	Continue     string         `json:"continue,omitempty"`
}

// turnLine is one actor's turn. It has its changes only if the repair skips it.
type turnLine struct {
	Actor  string `json:"actor"`
	Method string `json:"method,omitempty"`
	// Before and After are the whole states. One is absent while the actor does not exist.
	Before  json.RawMessage `json:"before,omitempty"`
	After   json.RawMessage `json:"after,omitempty"`
	Changes []fieldLine     `json:"changes,omitempty"`
}

// fieldLine is a [schema.Difference].
type fieldLine struct {
	Path   string `json:"path"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// print prints a result in the chosen format.
func (p *repair) print(line repairLine, text string) error {
	p.progress.Clear()
	line.DryRun = p.options.DryRun
	if p.format == "table" || p.format == "wide" {
		_, err := fmt.Fprintln(p.env.Out, text)
		return err
	}
	return p.env.PrintNext(p.format, line, nil, func() []string {
		if line.Actor == "" {
			return nil
		}
		return []string{term.Printable(line.Actor)}
	})
}

// printSummary prints the totals after a text, and what can follow a repair that has ended with an error or nil.
func (p *repair) printSummary(source string, ended error) error {
	line := repairLine{Type: "summary", Actors: p.counts.byName(), Transactions: p.transactions.byName()}
	text := source + ": " + p.summary()
	if p.undo != "" && !p.options.DryRun && (ended != nil || p.changes()+p.counts[failed]+p.transactions[undone] > 0) {
		line.Undo = p.env.Pasteable(p.undo)
		text += "\nto undo this repair: " + line.Undo
	}
	if ended != nil && !p.options.DryRun { // not in the error, which an interrupt replaces
		line.Continue = p.env.Pasteable(p.again)
		text += "\nthe repair is incomplete; to continue: " + line.Continue
	}
	err := p.print(line, text)
	if line.Undo != "" {
		p.warnOfEarlierRepairs(line.Undo)
	}
	return err
}

// warnOfEarlierRepairs completes the command that undoes this repair, because each run of an interrupted repair has its own ID.
func (p *repair) warnOfEarlierRepairs(undo string) {
	if len(p.earlier) == 0 {
		return
	}
	fmt.Fprintln(p.env.Err, "warning: earlier repairs did a part of this one; to undo everything, continue with:")
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(p.earlier))) { // an ID starts with its time
		fmt.Fprintln(p.env.Err, " ", strings.Replace(undo, p.options.Repair, id, 1))
	}
}

func (p *repair) summary() string {
	var parts []string
	if text := p.tallyText(p.counts); text != "" {
		parts = append(parts, text)
	}
	if text := p.tallyText(p.transactions); text != "" {
		parts = append(parts, "transactions: "+text)
	}
	text := cmp.Or(strings.Join(parts, "; "), "no actors")
	if p.options.DryRun {
		text += "; nothing was changed"
	}
	return text
}

func (p *repair) tallyText(t tally) string {
	var parts []string
	for a, n := range t {
		if n > 0 {
			parts = append(parts, p.name(action(a))+" "+term.Thousands(int64(n)))
		}
	}
	return strings.Join(parts, ", ")
}

func (t tally) byName() map[string]int {
	counts := map[string]int{}
	for a, n := range t {
		if n > 0 {
			counts[actionNames[a][0]] = n
		}
	}
	return counts
}

func (p *repair) name(a action) string {
	if p.options.DryRun {
		return actionNames[a][1]
	}
	return actionNames[a][0]
}

// recordTransaction counts and prints what happens to a transaction.
func (p *repair) recordTransaction(a action, tx *pointintime.Transaction, detail string) error {
	p.transactions[a]++
	return p.print(p.describeTurns("transaction", a, tx.Parts, detail))
}

// describeTurns describes what happens to a transaction or a single turn.
func (p *repair) describeTurns(noun string, a action, parts []pointintime.Part, detail string) (repairLine, string) {
	line := repairLine{Type: noun, Action: actionNames[a][0], Time: parts[len(parts)-1].Time.UTC(), Detail: detail}
	var turns []string
	for _, part := range parts {
		if part.Actor.Kind == protocol.TopicKind { // its subscription stays
			continue
		}
		line.Turns = append(line.Turns, turnLine{Actor: part.Actor.String(), Method: part.Method})
		turns = append(turns, strings.TrimSpace(part.Actor.String()+" "+part.Method))
	}
	text := fmt.Sprintf("%s %s [%s] of %s", p.name(a), noun, term.Printable(strings.Join(turns, ", ")), clockText(line.Time))
	if detail != "" {
		text += ": " + detail
	}
	return line, text
}

// printSkipped prints a transaction or a single turn with its changes, so that an operator can correct them with commands.
func (p *repair) printSkipped(ctx context.Context, noun string, parts []pointintime.Part, why string, changes []actordata.Change) error {
	line, head := p.describeTurns(noun, skipped, parts, why)
	lines := []string{head}
	for _, c := range changes {
		notes := p.upgrade(ctx, &c.From, &c.To)
		types := p.types[c.To.Kind]
		actor := c.To.ID().String()
		differences := types.Differences(c)
		for i := range line.Turns {
			if line.Turns[i].Actor == actor {
				line.Turns[i].addChange(types, c, differences)
			}
		}
		lines = append(lines, notes...)
		for _, text := range keptLines(c, differences) {
			lines = append(lines, term.Printable(actor)+" keeps "+text)
		}
	}
	return p.print(line, strings.Join(lines, "\n  "))
}

func (t *turnLine) addChange(types *actordata.Types, c actordata.Change, differences schema.Differences) {
	if c.Existed {
		t.Before = types.StateJSON(c.From.State)
	}
	if c.Exists {
		t.After = types.StateJSON(c.To.State)
	}
	for _, d := range differences {
		t.Changes = append(t.Changes, fieldLine(d))
	}
}

func keptLines(c actordata.Change, differences schema.Differences) (lines []string) {
	if c.Exists && !c.Existed {
		lines = append(lines, "its creation")
	}
	if c.Existed && !c.Exists {
		lines = append(lines, "its deletion")
	}
	return append(lines, differences.Lines(fieldsShown)...)
}

// The limits of the changed fields that are listed: for a turn or the only actor, and for one of many actors.
const fieldsShown, fieldsShownOfMany = 40, 3

// fieldChanges returns a line for each field in which two states differ, as handlers see them.
func (p *repair) fieldChanges(ctx context.Context, from, to actordata.Actor) string {
	most := fieldsShownOfMany
	if p.id.Key != "" {
		most = fieldsShown
	}
	lines := append([]string{""}, p.upgrade(ctx, &from, &to)...)
	lines = append(lines, p.types[to.Kind].StateChanges(from.State, to.State).Lines(most)...)
	return strings.Join(lines, "\n  ")
}

// upgrade gives older states the form in which handlers see them, and returns notes on the states that keep another form.
func (p *repair) upgrade(ctx context.Context, states ...*actordata.Actor) (notes []string) {
	for _, a := range states {
		running := p.types[a.Kind].Version
		if a.Version > running {
			notes = append(notes, fmt.Sprintf("(a state has version %d, but is shown with the fields of version %d)", a.Version, running))
		}
		if a.Version == 0 || a.Version >= running {
			continue
		}
		if state, known := actordata.Upgraded(ctx, p.cluster, *a); known {
			a.State = state
		} else {
			notes = append(notes, fmt.Sprintf("(a state of version %d is shown without its upgrade)", a.Version))
		}
	}
	return slices.Compact(notes)
}
