package operatecmd

import (
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// splitShown limits the transactions that a plan prints.
const splitShown = 10

// splitReportText lists the transactions that a recovery splits. r may be nil.
func splitReportText(p *term.Page, r *turnview.SplitReport, all bool) {
	if r == nil {
		return
	}
	p.Linef("")
	if len(r.Transactions) > 0 {
		splitTable(p, r.Transactions, all)
	}
	for _, why := range r.Incomplete {
		p.Linef("%s transactions may be split without being listed: %s", p.Paint(term.Red, "warning:"), why)
	}
}

func splitTable(p *term.Page, list []turnview.SplitTransaction, all bool) {
	p.Linef("%s the recovery splits %s:", p.Paint(term.Red, "warning:"), term.Quantity(len(list), "transaction"))
	var rows [][]string
	uncertain := false
	for _, t := range list {
		if len(rows) == splitShown && !all {
			break
		}
		lost := t.Lost
		for _, actor := range t.Uncertain {
			lost = append(lost, actor+" (maybe)")
			uncertain = true
		}
		rows = append(rows, []string{t.ID, t.Time.Format(entryTimeFormat), actorsCell(t.Kept), actorsCell(lost)})
	}
	p.Table([]string{"TRANSACTION", "TIME", "KEPT BY", "LOST BY"}, rows)
	if more := len(list) - len(rows); more > 0 {
		p.Linef("and %d more; -o wide and -o json list all", more)
	}
	if uncertain {
		p.Linef("(maybe): the actor may still complete its part, or its log is too short to tell.")
	}
	p.Linef("Save this list: no command shows it after the recovery. To repair the actors, look up")
	p.Linef("each transaction with 'ringmaster actor history KIND/KEY --diff' where it was kept.")
	if slices.ContainsFunc(list, hasTopic) {
		p.Linef("Topics have no history. They follow their subscribers after 'ringmaster upgrade finalize'.")
	}
}

func hasTopic(t turnview.SplitTransaction) bool {
	return slices.ContainsFunc(slices.Concat(t.Kept, t.Lost, t.Uncertain), turnview.IsTopic)
}

func actorsCell(names []string) string { return term.Printable(strings.Join(names, ", ")) }
