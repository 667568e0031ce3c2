package cmd

import (
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/audit"
	"github.com/ringmaster/ringmaster/internal/files"
)

func (a *app) auditCommand() *cobra.Command {
	var dirs []string
	var receipts string
	var strict bool
	var out output
	c := &cobra.Command{
		Use:   "audit",
		Short: "Check stopped nodes' disks for lost or duplicated writes",
		Long: `Reads the data directories of stopped nodes without changing them. It compares
the replicas of each partition row by row, and the rows with the log: every
request took effect once, and every state follows from the previous one.

With --receipts, it also verifies each acknowledged command: by its log entry,
or by the stored reply of its session. If both have been deleted, it reports
how much is still certain: "by version" (the actor has had that many changes)
or "covered" (the data is complete beyond the receipt). Nodes with --keep-log
keep log entries longer.

Pass the directories of all nodes, or at least of a majority. Exits with 8 if
data is lost, duplicated or different, or if a check is inconclusive.`,
		Example: `  ringmaster audit --data-dir d1,d2,d3
  ringmaster bench --receipts receipts.jsonl
  ringmaster audit --data-dir d1,d2,d3 --receipts receipts.jsonl -o json`,
		Args: between(0, 0, "no arguments"),
		RunE: func(_ *cobra.Command, _ []string) error { return a.audit(dirs, receipts, strict, &out) },
	}
	c.Flags().StringSliceVar(&dirs, "data-dir", nil, "data directories of the stopped nodes")
	c.Flags().StringVar(&receipts, "receipts", "", "file of receipts, one JSON object per line; '-' for standard input")
	strictFlag(c, &strict)
	out.flags(c)
	return c
}

func (a *app) audit(dirs []string, receipts string, strict bool, out *output) (err error) {
	if err := out.check(); err != nil {
		return err
	}
	if len(dirs) == 0 {
		return exitf(ExitUsage, "--data-dir is missing; list the data directories of the stopped nodes, such as d1,d2,d3")
	}
	var held []*audit.Receipt
	if receipts != "" {
		if held, err = a.readReceipts(receipts); err != nil {
			return exitf(ExitUsage, "--receipts %s: %w", receipts, err)
		}
	}
	report, err := cluster.Audit(dirs, held)
	if err != nil {
		return exitf(ExitUsage, "%w", err)
	}
	err = a.print(out, report, func(p *page) { auditText(p, report) }, func() []string {
		return append(report.Violations, report.Open...)
	})
	switch {
	case err != nil:
		return err
	case len(report.Violations) > 0:
		return exitf(ExitCheck, "audit found lost, duplicated or inconsistent data")
	case len(report.Open) > 0:
		return exitf(ExitCheck, "the audit is incomplete: these directories do not hold enough data")
	}
	return requireComplete(strict, report.Missing)
}

func (a *app) readReceipts(file string) ([]*audit.Receipt, error) {
	from := a.streams.In
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		from = f
	}
	receipts, err := cluster.ReadReceipts(files.Text(from))
	if err == nil && len(receipts) == 0 {
		err = errors.New("the file has no receipts")
	}
	return receipts, err
}

func auditText(p *page, r *audit.Report) {
	verdict := p.app.paint(p.app.streams.Out, green, "SOUND")
	switch {
	case len(r.Violations) > 0:
		verdict = p.app.paint(p.app.streams.Out, red, "VIOLATED")
	case len(r.Open)+len(r.Missing) > 0:
		verdict = p.app.paint(p.app.streams.Out, yellow, "INCOMPLETE")
	}
	p.linef("%s  %s", verdict, strings.Join(r.Nodes, ", "))
	p.linef("  replicas   %d replicas of %d partitions have the same %s rows", r.Copies, r.Partitions, thousands(int64(r.Rows)))
	p.linef("  log        %s commands in %s entries, each applied once", thousands(int64(r.Turns)), thousands(int64(r.Entries)))
	if r.Receipts > 0 {
		p.linef("  receipts   %s: %s by entry, %s by session, %s by version, %s covered", thousands(int64(r.Receipts)),
			thousands(int64(r.ByEntry)), thousands(int64(r.BySession)), thousands(int64(r.ByVersion)), thousands(int64(r.Covered)))
	} else {
		p.linef("  receipts   none given; --receipts checks acknowledged commands")
	}
	if r.ByVersion+r.Covered > 0 {
		p.linef("             by version: the change exists; whether it was applied only once is unknown")
		p.linef("             covered: the data is complete beyond the receipt; nothing more is known")
	}
	for _, list := range [][]string{r.Violations, r.Open, r.Missing, r.Notes} {
		for _, text := range list {
			p.linef("  - %s", text)
		}
	}
	paragraph(p, r.Coverage.Table())
}
