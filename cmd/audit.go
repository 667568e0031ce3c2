package cmd

import (
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/audit"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
)

func auditCommand(env *cli.Env) *cobra.Command {
	var dirs []string
	var receipts string
	var strict bool
	var out cli.Output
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
		Args: cli.NoArguments,
		RunE: func(_ *cobra.Command, _ []string) error { return runAudit(env, dirs, receipts, strict, &out) },
	}
	c.Flags().StringSliceVar(&dirs, "data-dir", nil, "data directories of the stopped nodes")
	c.Flags().StringVar(&receipts, "receipts", "", "file of receipts, one JSON object per line; '-' for standard input")
	strictFlag(c, &strict)
	out.AddFlags(c)
	return c
}

func runAudit(env *cli.Env, dirs []string, receipts string, strict bool, out *cli.Output) (err error) {
	if err := out.Check(); err != nil {
		return err
	}
	if len(dirs) == 0 {
		return exit.Errorf(exit.Usage, "--data-dir is missing; list the data directories of the stopped nodes, such as d1,d2,d3")
	}
	var acknowledged []*audit.Receipt
	if receipts != "" {
		acknowledged, err = readReceipts(env, receipts)
		if err != nil {
			return exit.Errorf(exit.Usage, "--receipts %s: %w", receipts, err)
		}
	}
	stop := env.ShowElapsed("comparing the replicas")
	report, err := cluster.Audit(dirs, acknowledged)
	stop()
	if err != nil {
		return exit.Errorf(exit.Usage, "%w", err)
	}
	err = env.Print(out, report, func(p *term.Page) { auditText(p, report) }, func() []string {
		return append(report.Violations, report.Open...)
	})
	switch {
	case err != nil:
		return err
	case len(report.Violations) > 0:
		return exit.Errorf(exit.Check, "audit found lost, duplicated or inconsistent data")
	case len(report.Open) > 0:
		return exit.Errorf(exit.Check, "the audit is incomplete: these directories do not hold enough data")
	}
	return requireComplete(strict, report.Missing)
}

func readReceipts(env *cli.Env, file string) ([]*audit.Receipt, error) {
	from := env.In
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

func auditText(p *term.Page, r *audit.Report) {
	verdict := p.Paint(term.Green, "SOUND")
	switch {
	case len(r.Violations) > 0:
		verdict = p.Paint(term.Red, "VIOLATED")
	case len(r.Open)+len(r.Missing) > 0:
		verdict = p.Paint(term.Yellow, "INCOMPLETE")
	}
	p.Linef("%s  %s", verdict, strings.Join(r.Nodes, ", "))
	p.Linef("  replicas   %d replicas of %d partitions have the same %s rows", r.Copies, r.Partitions, term.Thousands(int64(r.Rows)))
	p.Linef("  log        %s commands in %s entries, each applied once", term.Thousands(int64(r.Turns)), term.Thousands(int64(r.Entries)))
	if r.Receipts > 0 {
		p.Linef("  receipts   %s: %s by entry, %s by session, %s by version, %s covered", term.Thousands(int64(r.Receipts)),
			term.Thousands(int64(r.ByEntry)), term.Thousands(int64(r.BySession)),
			term.Thousands(int64(r.ByVersion)), term.Thousands(int64(r.Covered)))
	} else {
		p.Linef("  receipts   none given; --receipts checks acknowledged commands")
	}
	if r.ByVersion+r.Covered > 0 {
		p.Linef("             by version: the change exists; whether it was applied only once is unknown")
		p.Linef("             covered: the data is complete beyond the receipt; nothing more is known")
	}
	for _, list := range [][]string{r.Violations, r.Open, r.Missing, r.Notes} {
		for _, text := range list {
			p.Linef("  - %s", text)
		}
	}
	p.Paragraphs(r.Coverage.Table())
}
