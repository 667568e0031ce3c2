package importcmd

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importer"
	"github.com/ringmaster/ringmaster/cmd/internal/importer/journal"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/internal/files"
)

// A source has the rows of an import.
type source struct {
	// target says what the rows are sent to. Each target of a file has its own journal.
	target string
	file   *rowfile.Reader
	next   func() (importer.Row, error)
}

func run(ctx context.Context, env *cli.Env, o *options) error {
	in, err := openInput(env, o)
	if err != nil {
		return err
	}
	defer in.close()
	nodes, err := o.remote.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	report := newReporter(env, o, in)
	defer report.close()

	var src *source
	var cluster *client.Client
	if o.method != "" {
		src, err = openCommands(ctx, env, o, nodes, in, report.note)
	}
	if err == nil && (o.method == "" || !o.dryRun) {
		if cluster, err = o.remote.Dial(ctx); err == nil {
			defer cluster.Close()
		}
	}
	if err == nil && o.method == "" {
		e := &exported{
			in: in, kind: o.kind, kinds: map[string]*actordata.Types{},
			storer: &storer{cluster, actordata.Options{Replace: o.replace, DryRun: o.dryRun}},
			fetch: func(kind string) (*actordata.Types, error) {
				types, err := actordata.FetchTypes(ctx, nodes, kind, env.Behavior(kind))
				if err != nil {
					return nil, err
				}
				return types, actordata.CheckPut(ctx, cluster, kind)
			},
		}
		src, err = e.open(report.note)
	}
	if err != nil {
		return err
	}
	return send(ctx, o, in, src, cluster, report)
}

func send(ctx context.Context, o *options, in *input, src *source, cluster *client.Client, report *reporter) (err error) {
	j := journal.Discard()
	if !o.dryRun {
		id, _ := cluster.Cluster()
		if j, err = openJournal(in.journalDir(), src.target, id, o.again); err != nil {
			return err
		}
	}
	defer j.Close()
	cfg := importer.Config{
		Cluster: cluster, Journal: j, Next: src.next, Name: src.target, Concurrency: o.concurrency,
		InDoubt: importer.DoubtPolicy(o.inDoubt), Steps: o.method == "", DryRun: o.dryRun,
		BadHeader: src.file.BadHeader(), BadFile: func() string { return in.badFile(src.file.BadExtension()) },
		OnBad: report.bad, OnProgress: report.progress, Now: time.Now,
	}
	if src.file.OfBadRows { // they may be the first rows of their original
		cfg.Name += " " + filepath.Base(in.path)
	}
	if cfg.Steps && !o.replace && cfg.InDoubt == importer.Stop {
		cfg.InDoubt = importer.Retry // it cannot change an actor that exists
	}
	report.begin(j)
	unknown, err := importer.Run(ctx, cfg)
	return report.end(j, unknown, err)
}

// openJournal decides whether an import continues or starts over. again never discards the journal
// of an unfinished import, so the command line that was interrupted can be repeated as it is.
func openJournal(dir, target, clusterID string, again bool) (*journal.Journal, error) {
	j, err := journal.Open(dir, target, clusterID)
	if errors.Is(err, files.ErrLocked) {
		return nil, exit.Errorf(exit.Usage, "another import is using the journal in %s; wait for it, or give an import of other rows its own --journal", dir)
	} else if _, ofFile := errors.AsType[*fs.PathError](err); ofFile {
		return nil, exit.Errorf(exit.Usage, "cannot keep a journal: %w; name a writable directory with --journal", err)
	} else if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if j.State.HasEffects() && (!again || j.State.Finished.IsZero()) {
		return j, nil
	}
	other, err := j.OtherCluster()
	switch {
	case again:
		err = j.Reset(true)
	case err == nil && other == "":
		err = j.Reset(false)
	case err == nil:
		err = exit.Errorf(exit.Usage, "the journal %s is that of an import into another cluster; nothing was sent\n"+
			"  To continue that import, check --addr. To import all rows into this cluster too, add --again.\n"+
			"  A cluster that was restored from the other one may have some of them already.", other)
	}
	if err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}
