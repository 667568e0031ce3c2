package rehearsal

import (
	"fmt"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/compat"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
)

// releaseText adds the summary lines of [rehearsal.Release].
func releaseText(p *term.Page, r *Report) {
	if r.Workflows.Open > 0 {
		summaryLine(p, "workflows", runsText(r.Workflows))
	}
	summaryLine(p, "fields", term.Printable(fieldsText(r.Fields)))
	const uncheckedShown = 5
	if list := r.Fields.Unchecked; len(list) > 0 {
		summaryLine(p, "", "not checked, because their types are unknown: "+term.Printable(english.List(list, uncheckedShown)))
	}
	rollbackText(p, r.Rollback)
}

func runsText(c RunCounts) string {
	parts := []string{number(c.Open-c.Parking-c.StayParked-c.Skipped) + " would continue"}
	if c.Resuming > 0 {
		parts[0] += fmt.Sprintf(" (%s of them parked now)", number(c.Resuming))
	}
	for _, part := range []struct {
		n    int
		text string
	}{{c.Parking, "would be parked"}, {c.StayParked, "would stay parked"}, {c.Skipped, "could not be replayed"}} {
		if part.n > 0 {
			parts = append(parts, number(part.n)+" "+part.text)
		}
	}
	return counted(c.Open, "open run") + ": " + strings.Join(parts, ", ")
}

func fieldsText(c FieldCoverage) string {
	switch {
	case len(c.Undescribed) > 0:
		return "only partly checked, because the backup does not describe the old messages (" + strings.Join(c.Undescribed, "; ") +
			"). The stored bytes reveal unknown fields and most changes of type, but not swapped fields, " +
			"renumbered enum values, or changes to requests and replies that are not stored."
	case c.Programs > 1:
		return fmt.Sprintf("compared with the %d programs that the cluster ran", c.Programs)
	}
	return "compared with the program that the cluster ran"
}

func rollbackText(p *term.Page, v compat.RollbackVerdict) {
	verdict, items := "possible", v.Conditions
	switch {
	case v.Possible == compat.RollbackNo:
		verdict, items = "not possible once the release has written data", v.Reasons
	case v.Possible == compat.RollbackUnknown:
		verdict = "unknown: no version seems to rise, but the backup does not describe the old methods, tasks and workflows"
	case len(items) > 0:
		verdict = "possible, on " + term.Quantity(len(items), "condition")
	}
	summaryLine(p, "rollback", verdict)
	for _, item := range items {
		const indent = "                 "
		p.Wrapped(indent+"- ", indent+"  ", term.Printable(item.Text))
	}
}
