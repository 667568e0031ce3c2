package operatecmd

import (
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
)

// export is the command 'export'.
type export struct {
	env    *cli.Env
	remote nodeapi.Remote
	source cli.BackupSource
	// file is empty for standard output, and backup for a running cluster.
	kind, file, format, backup string
	partial, force             bool
	rate                       int
}

// Export returns the command 'export'.
func Export(env *cli.Env) *cobra.Command {
	e := &export{env: env, rate: operator.DefaultBackupRate}
	c := &cobra.Command{
		Use:   "export KIND [FILE]",
		Short: "Write the states and buckets of a kind as JSON Lines or CSV",
		Long: `Writes the actors of a kind as they are at one point in time, sorted by key,
to FILE or to standard output. The source is the running cluster, whose
masters pause briefly as for a backup, or the backup in --backup. The export
has each transaction wholly or not at all. With --partial, --backup also takes
a directory retired-*-diverged, in which a node has set aside writes that the
cluster no longer has. Such an export may have only a part of a transaction.

The default format has one line of JSON for each actor and bucket entry. CSV
has only the states, and is safe to open in a spreadsheet. A FILE that ends in
.csv or .csv.gz selects CSV, and .gz compresses. 'ringmaster import' reads all
of them. Timers, tasks, undelivered sends, subscriptions to topics, watches of
other actors and presence members are not exported.`,
		Example: "  ringmaster export account\n  ringmaster export account " +
			"accounts.jsonl.gz\n  ringmaster export account accounts.csv --backup monday.tar\n" +
			"  ringmaster export account --backup s3://backups/shop --at 14:04",
		Args: cli.Between(1, 2, "KIND [FILE]"),
		RunE: func(c *cobra.Command, args []string) error {
			e.kind = args[0]
			if len(args) == 2 && args[1] != "-" {
				e.file = args[1]
			}
			if c.Flags().Changed("backup") && e.backup == "" {
				return exit.Errorf(exit.Usage, "--backup is empty; leave it out to export the running cluster")
			}
			if e.source.At.IsSet() && e.backup == "" {
				return exit.Errorf(exit.Usage, "--at needs --backup with the location of the backups and their archive")
			}
			if err := e.check(); err != nil {
				return err
			}
			return e.run(c.Context())
		},
		ValidArgsFunction: env.CompleteKinds,
	}
	cli.RemoteFlags(c, &e.remote, time.Hour, "time limit for reading from the cluster")
	e.source.AddFlags(c)
	e.source.AddAtFlag(c)
	f := c.Flags()
	f.StringVar(&e.backup, "backup", "", "export from this `backup` instead of the running cluster")
	f.StringVar(&e.format, "format", "", "jsonl or csv; default: by the name of FILE, else jsonl")
	f.BoolVar(&e.force, "force", false, "replace FILE if it exists")
	f.BoolVar(&e.partial, "partial", false, "export even if partitions are lost, or the backup lacks damaged actors")
	f.Var(cli.RateFlag(&e.rate), "rate", "read rate per second over all nodes; default unit: MiB; 0: no limit")
	cli.DisableVariables(f, "backup", "format", "force", "partial")
	return c
}

// check finds the mistakes that need no data, and chooses the format.
func (e *export) check() error {
	e.format = strings.ToLower(e.format)
	switch e.format {
	case "":
		e.format = "jsonl"
		if strings.HasSuffix(strings.TrimSuffix(strings.ToLower(e.file), ".gz"), ".csv") {
			e.format = "csv"
		}
	case "jsonl", "csv":
	default:
		return exit.Errorf(exit.Usage, "--format %q: use jsonl or csv", e.format)
	}
	if err := checkUserKind(e.kind); err != nil || e.file == "" {
		return err
	}
	if dir, err := os.Stat(filepath.Dir(e.file)); err != nil || !dir.IsDir() {
		return exit.Errorf(exit.Usage, "the directory %q does not exist", filepath.Dir(e.file))
	}
	switch old, err := os.Lstat(e.file); {
	case err != nil:
	case !old.Mode().IsRegular():
		return exit.Errorf(exit.Usage, "%q is not a regular file; leave it out to write to standard output", e.file)
	case !e.force:
		return exit.Errorf(exit.Usage, "%q exists; choose another name, or add --force to replace it", e.file)
	}
	return nil
}

func (e *export) run(ctx context.Context) error {
	dir := ""
	if e.file != "" {
		dir = filepath.Dir(e.file) // the default directory may be in memory
	}
	data, err := actordata.NewKindCopy(e.kind, "", dir)
	if err != nil {
		return err
	}
	defer data.Close()
	read := e.readCluster
	if isStore(e.backup) {
		read = e.readStore
	} else if e.backup != "" {
		read = e.readBackup
	}
	types, at, err := read(ctx, data)
	if err != nil {
		return err
	}
	w := &exportWriter{types: types, progress: e.env.Progress()}
	if e.file == "" && term.IsTerminal(e.env.Out) {
		w.progress = (&term.Terminal{Quiet: true}).Progress() // it would mix with the lines
	}
	write := func(to io.Writer) error {
		defer w.progress.Clear()
		out := bufio.NewWriterSize(to, 64<<10)
		if err := w.write(ctx, out, e.format, data); err != nil {
			return err
		}
		return out.Flush()
	}
	switch {
	case e.file == "":
		err = write(e.env.Out)
	case strings.HasSuffix(strings.ToLower(e.file), ".gz"):
		err = files.Create(e.file, func(to io.Writer) error {
			zipped := gzip.NewWriter(to)
			return errors.Join(write(zipped), zipped.Close())
		})
	default:
		err = files.Create(e.file, write)
	}
	if err == nil {
		e.report(w, data.Totals(), at)
	}
	return err
}

// report says what the export has, and what it lacks.
func (e *export) report(w *exportWriter, source actordata.CopyTotals, at string) {
	e.env.Say("exported %s of %s as of %s", totalsText(w.actors, w.entries), e.kind, at)
	if w.omitted > 0 {
		e.env.Say("warning: CSV omits %s; JSON Lines has them", entriesText(w.omitted))
	}
	if work := workText(source, w.subscriptions, w.watches); work != "" {
		e.env.Say("warning: not exported: %s; only a backup has them", work)
	}
	if w.older > 0 {
		e.env.Say("%s had a behavior version before %d; such states are exported as stored, without their upgrade",
			term.Quantity(w.older, "actor"), w.types.Version)
	}
	if w.newer > 0 {
		e.env.Say("warning: %s had a behavior version after %d; export with the newer program to see all fields",
			term.Quantity(w.newer, "actor"), w.types.Version)
	}
	if w.binary > 0 {
		e.env.Say("%s needed base64 for fields or types that the program does not know", term.Quantity(w.binary, "line"))
	}
}

func (e *export) fetchTypes(ctx context.Context) (*actordata.Types, error) {
	remote := e.remote
	remote.Timeout = min(remote.Timeout, cli.DecisionTimeout)
	nodes, err := remote.NewClient()
	if err != nil {
		return nil, err
	}
	defer nodes.Close()
	return actordata.FetchTypes(ctx, nodes, e.kind, e.env.Behavior(e.kind))
}

// offlineTypes needs a cluster only if this program lacks the kind.
func (e *export) offlineTypes(ctx context.Context) (*actordata.Types, error) {
	if own := e.env.Behavior(e.kind); own != nil {
		return actordata.TypesOf(own)
	}
	types, err := e.fetchTypes(ctx)
	if err != nil {
		return nil, fmt.Errorf("this program lacks the types of %s; run the export with the program that defines it, "+
			"or set --addr to a node that does: %w", e.kind, err)
	}
	return types, nil
}

func (e *export) readBackup(ctx context.Context, data *actordata.KindCopy) (types *actordata.Types, at string, err error) {
	defer e.source.Close()
	e.source.Only.Kind = e.kind
	from, err := e.source.Open(ctx, e.env, e.backup)
	if err != nil {
		return nil, "", err
	}
	defer from.Close()
	m := from.Manifest()
	skipped := checkSkipped(e.env, m, actors.ActorID{Kind: e.kind}, e.partial)
	if err := errors.Join(checkBackupHas(m, e.kind), checkLost(e.env, m.GetLost(), e.partial), skipped); err != nil {
		return nil, "", err
	}
	types, err = e.offlineTypes(ctx)
	if err != nil {
		return nil, "", err
	}
	return types, backupTimeText(m), copyBackup(ctx, e.env, from, data, actors.ActorID{Kind: e.kind})
}

func (e *export) readCluster(ctx context.Context, data *actordata.KindCopy) (*actordata.Types, string, error) {
	types, err := e.fetchTypes(ctx)
	if own := e.env.Behavior(e.kind); own != nil && exit.Code(err) == exit.NotFound {
		e.env.Say("warning: the cluster does not serve %s; using this program's types", e.kind)
		types, err = actordata.TypesOf(own)
	}
	if err != nil {
		return nil, "", err
	}
	cfg := operator.BackupConfig{Rate: e.rate}
	if e.rate == 0 {
		cfg.Rate = -1
	}
	defer showReading(e.env, data).Clear()
	at, err := operate(ctx, e.env, &e.remote, func(ctx context.Context, o *operator.Operator) (time.Time, error) {
		return o.ReadKind(ctx, e.kind, cfg, clusterCopy{data, func(lost []uint64) error { return checkLost(e.env, lost, e.partial) }})
	})
	data.FinishTransactions()
	return types, at.UTC().Format(time.RFC3339), err
}

// clusterCopy implements [operator.KindReader].
type clusterCopy struct {
	*actordata.KindCopy
	checkLost func(lost []uint64) error
}

func (c clusterCopy) Begin(lost []uint64) error { return errors.Join(c.checkLost(lost), c.Reset()) }
