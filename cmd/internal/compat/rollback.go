package compat

import (
	"fmt"
	"slices"

	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// This file decides whether a cluster could return to its program after a release has run.
// It applies the rules of docs/concepts/versions.md and docs/concepts/workflows.md.

// The values of Verdict.Possible.
const (
	RollbackYes = "yes"
	RollbackNo  = "no"
	// RollbackUnknown means that nothing speaks against a rollback, but the old program is not fully known.
	RollbackUnknown = "unknown"
)

// namesShown limits the methods or fields in one text.
const namesShown = 5

// RollbackVerdict says whether a rollback would be possible.
type RollbackVerdict struct {
	Possible string `json:"possible"`
	// Reasons rule it out. Conditions name what must be unused for it to succeed.
	Reasons    []RollbackItem `json:"reasons"`
	Conditions []RollbackItem `json:"conditions"`
}

// RollbackItem is a reason or a condition.
type RollbackItem struct {
	// Kind is empty if the item is about several kinds.
	Kind string `json:"kind"`
	// Actors counts the stored actors that a new version would rewrite.
	Actors int    `json:"actors"`
	Text   string `json:"text"`
}

// RollbackInput is what a backup reveals about the old program, and the new program.
type RollbackInput struct {
	// Old lists the cluster's programs that have a description. Complete is set if the cluster has no other programs.
	Old      []*schema.Program
	Complete bool
	Manifest *messages.BackupManifest
	New      *schema.Program
	// Upgrades counts the actors of each kind that the new program would upgrade.
	Upgrades map[string]int
	// RunVersions maps each workflow to the newest version among its runs.
	RunVersions map[string]uint32
	// Changed are the workflows whose new function does not fit the journals of the old one.
	Changed []string
}

// DecideRollback returns the verdict. If the cluster ran several programs, it holds for a return to any of them.
func DecideRollback(in RollbackInput) RollbackVerdict {
	d := &decision{
		RollbackInput: in, RollbackVerdict: RollbackVerdict{Possible: RollbackYes, Reasons: []RollbackItem{}, Conditions: []RollbackItem{}},
	}
	for _, old := range in.Old {
		for _, now := range in.New.GetKinds() {
			d.kind(old.Kind(now.GetName()), now)
		}
		d.misreads(old)
	}
	for _, kind := range in.Changed {
		add(&d.Reasons, RollbackItem{
			Kind: kind, Text: fmt.Sprintf(
				"The function of %s changes without a version, so the old program parks the runs that have taken its new steps.", kind,
			),
		})
	}
	if !in.Complete {
		d.Possible = RollbackUnknown
	}
	if len(in.Old) == 0 {
		for _, now := range in.New.GetKinds() {
			d.undescribed(now)
		}
	}
	d.unusedKinds()
	if len(d.Reasons) > 0 {
		d.Possible = RollbackNo
	}
	return d.RollbackVerdict
}

type decision struct {
	RollbackInput
	RollbackVerdict
	newKinds []string
}

func add[T comparable](list *[]T, item T) {
	if !slices.Contains(*list, item) {
		*list = append(*list, item)
	}
}

func (d *decision) condition(kind, format string, args ...any) {
	add(&d.Conditions, RollbackItem{Kind: kind, Text: fmt.Sprintf(format, args...)})
}

func (d *decision) kind(old, now *messages.KindDescription) {
	name := now.GetName()
	if old == nil {
		add(&d.newKinds, name)
		return
	}
	if d.version(now, old.GetVersion()) {
		return // the old program would not get as far as the methods
	}
	if w := now.GetWorkflow(); w != nil && !slices.Contains(old.GetWorkflow().GetVersions(), w.GetVersion()) {
		d.workflowVersion(now, "lacks")
		return
	}
	commands := addedIn(old.GetMethods(), now.GetMethods())
	tasks := addedIn(old.GetTasks(), now.GetTasks())
	if w := now.GetWorkflow(); w != nil {
		signals := slices.DeleteFunc(commands, func(name string) bool { return !slices.Contains(w.GetSignals(), name) })
		if len(signals)+len(tasks) > 0 {
			d.condition(name, "No open run of %s may have a step for %s. The old program would park it.",
				name, english.List(slices.Concat(tasks, signals), namesShown))
		}
		return
	}
	if len(commands) > 0 {
		d.condition(name, "No timer, send or task result may be pending for %s of %s. It would wait as failing work.",
			named("command", commands), name)
	}
	if len(tasks) > 0 {
		d.condition(name, "No actor of %s may still be running %s. It would wait as failing work.", name, named("task", tasks))
	}
	if period := now.GetExpireAfter(); period > 0 && (old.GetExpireAfter() == 0 || period < old.GetExpireAfter()) {
		d.condition(name, "The actors of %s that the new ExpireAfter has deleted would not come back.", name)
	}
}

// unusedKinds adds one condition for all new kinds.
func (d *decision) unusedKinds() {
	switch names := d.newKinds; {
	case len(names) == 1:
		d.condition(names[0], "The new kind %s must be unused. Its calls would fail, and its timers, tasks and sends would wait.", names[0])
	case len(names) > 1:
		d.condition("", "The new kinds %s must be unused. Their calls would fail, and their timers, tasks and sends would wait.",
			english.List(names, len(names)))
	}
}

// version adds a reason if the kind's version is higher than the old one, and reports whether it is.
func (d *decision) version(now *messages.KindDescription, old uint64) (raised bool) {
	name := now.GetName()
	if now.GetVersion() <= old {
		return false
	}
	add(&d.Reasons, RollbackItem{Kind: name, Actors: d.Upgrades[name], Text: fmt.Sprintf(
		"The kind %s goes from version %d to %d, and the old program refuses every actor that version %[3]d has written: "+
			"new ones, and up to %s of the backup.",
		name, old, now.GetVersion(), english.Count(d.Upgrades[name], "actor"))})
	return true
}

func (d *decision) workflowVersion(now *messages.KindDescription, lacks string) {
	add(&d.Reasons, RollbackItem{Kind: now.GetName(), Text: fmt.Sprintf(
		"New runs and rounds of %s get version %d, which the old program %s, so it parks them. "+
			"To avoid that, first deploy a release that only adds KeepVersion(%[2]d, ...).",
		now.GetName(), now.GetWorkflow().GetVersion(), lacks)})
}

// undescribed compares a kind with the versions in the manifest and in the stored runs.
func (d *decision) undescribed(now *messages.KindDescription) {
	name := now.GetName()
	known := d.Manifest.GetServed()
	if len(known) == 0 {
		known = d.Manifest.GetKinds() // only those with data
	}
	i := slices.IndexFunc(known, func(k *messages.KindVersion) bool { return k.GetKind() == name })
	switch newest := d.RunVersions[name]; {
	case i < 0 && len(d.Manifest.GetServed()) > 0:
		add(&d.newKinds, name)
	case i < 0, d.version(now, max(known[i].GetVersion(), 1)):
	case newest > 0 && now.GetWorkflow().GetVersion() > newest:
		d.workflowVersion(now, "seems to lack")
	}
}

// misreads adds the fields whose new values the old program would misread.
func (d *decision) misreads(old *schema.Program) {
	all := Misreads(old, d.New)
	for _, now := range d.New.GetKinds() {
		name := now.GetName()
		var always, sometimes []string
		for _, m := range all {
			switch {
			case m.Kind != name || now.GetVersion() > old.Kind(name).GetVersion():
			case m.Always:
				always = append(always, m.Subject)
			default:
				sometimes = append(sometimes, m.Subject)
			}
		}
		if len(always) > 0 {
			add(&d.Reasons, RollbackItem{
				Kind: name, Text: fmt.Sprintf("The old program misreads what %s stores in %s.", name, english.List(always, namesShown)),
			})
		}
		if len(sometimes) > 0 {
			d.condition(name, "The data of %s must not have values that the old program lacks: see %s. "+
				"It would change a value that its type can't hold with the actor's next command, or fail on it.",
				name, english.List(sometimes, namesShown))
		}
	}
}

// addedIn returns the names of the commands or tasks that are new. A query leaves no data behind.
func addedIn(old, now []*messages.MethodDescription) (names []string) {
	for _, m := range now {
		if was := schema.Method(old, m.GetName()); !m.GetQuery() && (was == nil || was.GetQuery()) {
			names = append(names, m.GetName())
		}
	}
	return names
}

func named(noun string, names []string) string {
	if len(names) > 1 {
		noun = english.Plural(noun)
	}
	return "the new " + noun + " " + english.List(names, namesShown)
}
