package operatecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// archiveEntry describes one chain of an archive.
type archiveEntry struct {
	Location  string `json:"location"`
	Cluster   string `json:"cluster_id"`
	Chain     uint64 `json:"chain"`
	Encrypted bool   `json:"encrypted"`
	// Periods are the times that a restore can reach, oldest first. Gaps lie between them.
	Periods []archive.Period `json:"periods"`
	Problem string           `json:"problem,omitempty"`
}

func listArchives(ctx context.Context, location string, entries []backups.Entry) (all []archiveEntry, err error) {
	folder, err := archive.Open(location)
	if err != nil {
		return nil, err
	}
	defer folder.Close()
	chains, err := archive.List(ctx, folder)
	for _, c := range chains {
		all = append(all, archiveEntry{
			Location: c.URL(location), Cluster: c.Cluster, Chain: c.Epoch, Encrypted: c.Encrypted,
			Periods: append([]archive.Period{}, c.Periods(entries)...), Problem: c.Problem,
		})
	}
	return all, err
}

func archivesText(p *term.Page, all []archiveEntry) {
	for _, a := range all {
		p.Data("")
		p.Data("archive " + term.Printable(a.Location))
		for _, period := range a.Periods {
			p.Data(fmt.Sprintf("  recovers from %s to %s", period.From.Format(time.RFC3339), period.To.Format(time.RFC3339)))
		}
		if len(a.Periods) == 0 {
			p.Data("  continues none of these backups")
		}
		if a.Problem != "" {
			p.Wrapped("  ", "  ", term.Printable(a.Problem))
		}
	}
}

func deleteChain(ctx context.Context, env *cli.Env, location string, c archive.Chain, yes bool) error {
	folder, err := archive.Open(location)
	if err != nil {
		return err
	}
	defer folder.Close()
	s, err := (&archive.Reader{Store: folder, Chain: c}).Describe(ctx)
	if err == nil && time.Since(s.RecoveryPoint) < 2*backups.LogEveryMax {
		env.Say("warning: a cluster may still write to this archive; end it with 'ringmaster backup schedule set --log-every 0'")
	}
	switch {
	case err != nil:
		return err
	case s.From.IsZero():
		return exit.Errorf(exit.NotFound, "there is no archive %s", c.URL(location))
	case !yes:
		return exit.Errorf(exit.Usage, "this permanently deletes the archive %s, with the log since %s; confirm with --yes",
			c.URL(location), s.From.Format(time.RFC3339))
	}
	if err := archive.Delete(ctx, folder, c); err != nil {
		return err
	}
	p := env.Page()
	p.Linef("deleted %s", c.URL(location))
	return env.Write(p)
}
