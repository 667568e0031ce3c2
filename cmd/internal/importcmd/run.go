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
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
	"github.com/ringmaster/ringmaster/internal/files"
)

// A source has the rows of an import.
type source struct {
	// target says what the rows are sent to. Each target of a file has its own journal.
	target string
	file   *rowfile.Reader
	next   func() (importer.Row, error)
	// flags state the conventions that the file has proved, for an import of its bad rows.
	flags []string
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

	j := &job{env: env, o: o, in: in, nodes: nodes, report: report}
	defer j.close()
	return j.run(ctx)
}

// A job is one run of the command.
type job struct {
	env    *cli.Env
	o      *options
	in     *input
	nodes  *nodeapi.Client
	report *reporter
	// cluster and journal are nil until they are needed.
	cluster *client.Client
	journal *importer.Journal
}

func (j *job) close() {
	if j.journal != nil {
		j.journal.Close()
	}
	if j.cluster != nil {
		j.cluster.Close()
	}
}

func (j *job) dial(ctx context.Context) (err error) {
	if j.cluster == nil {
		j.cluster, err = j.o.remote.Dial(ctx)
	}
	return err
}

// run imports the file. An import that the first version of the command began continues under the
// current rules if they read its rows alike, and otherwise under the legacy rules.
func (j *job) run(ctx context.Context) error {
	mayBeLegacy := !j.o.dryRun && !j.o.modern && j.hasLegacyJournal(ctx)
	legacy := mayBeLegacy && j.in.section == nil // a stream allows no second attempt
	for ; ; legacy = true {
		src, err := j.open(ctx, legacy)
		if err != nil && mayBeLegacy && !legacy && exit.Code(err) == exit.Usage {
			continue
		}
		if err == nil && j.journal == nil {
			err = j.begin(ctx, src.target)
		}
		if err != nil {
			return err
		}
		unknown, err := j.send(ctx, src)
		if !errors.Is(err, importer.ErrChanged) || !mayBeLegacy || legacy {
			return j.report.end(j.journal, src.flags, unknown, err)
		}
	}
}

// hasLegacyJournal reports whether the run continues an import that the first version began.
func (j *job) hasLegacyJournal(ctx context.Context) bool {
	if !exists(j.in.journalDir()) || j.dial(ctx) != nil { // begin reports the error
		return false
	}
	id, _ := j.cluster.Cluster()
	for _, target := range j.o.targets() {
		if state, err := importer.ReadJournal(j.in.journalDir(), target, id); err == nil && continues(&state, j.o.again) {
			return state.Rules == 0
		}
	}
	return false
}

func (j *job) open(ctx context.Context, legacy bool) (*source, error) {
	reading := j.o.reading
	reading.Note, reading.Legacy = j.report.note, legacy
	if legacy {
		j.report.note("an older version of ringmaster began this import, so its rules for reading the file apply; " +
			"--dry-run shows what this version finds")
	}
	if j.o.method != "" {
		return j.openCommands(ctx, reading)
	}
	if err := j.dial(ctx); err != nil {
		return nil, err
	}
	e := &exported{
		in: j.in, kind: j.o.kind, kinds: map[string]*actordata.Types{},
		storer: &storer{j.cluster, actordata.Options{Replace: j.o.replace, DryRun: j.o.dryRun}},
		fetch: func(kind string) (*actordata.Types, error) {
			types, err := actordata.FetchTypes(ctx, j.nodes, kind, j.env.Behavior(kind))
			if err != nil {
				return nil, err
			}
			types.Unknown.Ignore, types.Unknown.Note = j.o.mapping.IgnoreUnknown, j.report.note
			return types, actordata.CheckPut(ctx, j.cluster, kind)
		},
	}
	return e.open(ctx, reading)
}

// begin opens the journal.
func (j *job) begin(ctx context.Context, target string) (err error) {
	j.journal, err = j.journalFor(ctx, target)
	if err != nil {
		return err
	}
	j.report.begin(j.journal)
	return nil
}

// journalFor returns the journal of the import. Unless this is a dry run, it connects to the cluster.
func (j *job) journalFor(ctx context.Context, target string) (*importer.Journal, error) {
	if j.o.dryRun {
		return importer.DiscardJournal(), nil
	}
	if err := j.dial(ctx); err != nil {
		return nil, err
	}
	id, _ := j.cluster.Cluster()
	return openJournal(j.in.journalDir(), target, id, j.o.again)
}

func (j *job) send(ctx context.Context, src *source) (unknown []importer.Finding, err error) {
	o, in, report := j.o, j.in, j.report
	cfg := importer.Config{
		Cluster: j.cluster, Journal: j.journal, Next: src.next, Name: src.target, Concurrency: o.concurrency,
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
	return importer.Run(ctx, cfg)
}

// continues reports whether a run builds on a journal, rather than starting over.
func continues(s *importer.JournalState, again bool) bool {
	return s.HasEffects() && (!again || s.Finished.IsZero())
}

// openJournal decides whether an import continues or starts over. again never discards the journal
// of an unfinished import, so the command line that was interrupted can be repeated as it is.
func openJournal(dir, target, clusterID string, again bool) (*importer.Journal, error) {
	j, err := importer.OpenJournal(dir, target, clusterID)
	if errors.Is(err, files.ErrLocked) {
		return nil, exit.Errorf(exit.Usage,
			"another import is using the journal in %s; wait for it, or give an import of other rows its own --journal", dir)
	} else if _, ofFile := errors.AsType[*fs.PathError](err); ofFile {
		return nil, exit.Errorf(exit.Usage, "cannot keep a journal: %w; name a writable directory with --journal", err)
	} else if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if continues(&j.State, again) {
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
