package operatecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Backup returns the command 'backup'.
func Backup(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "backup",
		Short: "Create, list and verify cluster backups",
		Long: `A backup is a consistent snapshot of all partitions. The masters pause for a
few milliseconds, then the data of that moment is read while the cluster keeps
serving. It includes actor states, buckets, timers, undelivered messages and
the replies that make retries safe.

A location is a path, or s3://BUCKET/PREFIX in an S3-compatible store. The
store's address and credentials come from AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID
and the other variables and files of AWS's tools. A command that reads a
location with many backups takes the newest complete one.`,
		Example: "  ringmaster backup create monday.tar\n  ringmaster backup verify monday.tar\n  ringmaster restore monday.tar",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(backupCreateCommand(env), backupInspectCommand(env), backupVerifyCommand(env))
	c.AddCommand(backupListCommand(env), backupDeleteCommand(env), backupKeygenCommand(env))
	return c
}

func backupCreateCommand(env *cli.Env) *cobra.Command {
	var r nodeapi.Remote
	var cfg operator.BackupConfig
	var to cli.RecipientsFlag
	var out cli.Output
	rate := operator.DefaultBackupRate
	c := &cobra.Command{
		Use:   "create LOCATION",
		Short: "Back up the running cluster",
		Long: `Writes a directory, an archive if LOCATION ends in .tar, or objects in a store
if it is s3://BUCKET/PREFIX/NAME. LOCATION must not exist.

Calls wait while the masters pause, for at most --hold; an attempt that takes
longer is aborted and repeated. If a recovery has left partitions without any
replica, the backup has the others and is marked as partial. So is a backup
that leaves out damaged actors with --skip-damaged.`,
		Example: "  ringmaster backup create monday\n  ringmaster backup create /mnt/backups/monday.tar --rate 128\n" +
			"  ringmaster backup create s3://backups/shop/monday --recipient age1...",
		Args: cli.Between(1, 1, "one location"),
		RunE: func(c *cobra.Command, args []string) (err error) {
			cfg.Recipients, err = to.Keys()
			if err != nil {
				return err
			}
			cfg.Path, cfg.Rate = args[0], rate
			if rate == 0 {
				cfg.Rate = -1
			}
			return backupCreate(c.Context(), env, &r, cfg, &out)
		},
	}
	cli.RemoteFlags(c, &r, time.Hour, "time limit")
	f := c.Flags()
	f.Var(cli.RateFlag(&rate), "rate", "read rate per second over all nodes; default unit: MiB; 0: no limit")
	f.DurationVar(&cfg.HoldMax, "hold", operator.DefaultBackupHold, "maximum pause of the masters")
	f.IntVar(&cfg.Attempts, "attempts", operator.DefaultBackupAttempts, "maximum number of attempts")
	f.BoolVar(&cfg.Verify, "verify", false, "read the backup back and verify it before it becomes complete")
	f.BoolVar(&cfg.SkipDamaged, "skip-damaged", false, "leave out and list the damaged actors that no replica can repair")
	cli.DisableVariables(f, "verify", "skip-damaged")
	to.AddFlags(c)
	out.AddFlags(c)
	return c
}

// operate runs an operation on the cluster within the time limit of the command.
func operate[T any](
	ctx context.Context, env *cli.Env, r *nodeapi.Remote, do func(context.Context, *operator.Operator) (T, error),
) (T, error) {
	var none T
	c, err := r.NewClient() // checks the flags
	if err != nil {
		return none, err
	}
	c.Close()
	tls, err := r.TLSConfig()
	if err != nil {
		return none, err
	}
	token, err := r.Token()
	if err != nil {
		return none, err
	}
	o := operator.New(operator.Operator{Addrs: r.Addrs, TLS: tls, Token: token, Program: env.Version, Say: env.Say})
	defer o.Close()
	ctx, cancel := context.WithTimeout(ctx, r.Timeout)
	defer cancel()
	result, err := do(ctx, o)
	if e, is := errors.AsType[*operator.NodeError](err); is {
		err = exit.With(exit.OfReply(e.Problem.Code), err)
	}
	return result, cli.ExplainBackupError(err)
}

func backupCreate(ctx context.Context, env *cli.Env, r *nodeapi.Remote, cfg operator.BackupConfig, out *cli.Output) error {
	if err := cmp.Or(out.Check(), cli.CheckBackupLocation(cfg.Path)); err != nil {
		return err
	}
	begin := time.Now()
	m, err := operate(ctx, env, r, func(ctx context.Context, o *operator.Operator) (*messages.BackupManifest, error) {
		return o.Backup(ctx, cfg)
	})
	if err != nil {
		return err
	}
	v := backupViewOf(cfg.Path, m)
	v.Encrypted = len(cfg.Recipients) > 0
	if len(v.Lost)+len(v.Skipped) > 0 {
		env.Say("warning: the backup is partial")
	}
	v.Took = time.Since(begin).Round(time.Millisecond).String()
	return env.Print(out, v, v.text, func() []string { return []string{v.Path} })
}

// backupView describes a backup.
type backupView struct {
	Path       string       `json:"path"`
	ID         string       `json:"id"`
	Cluster    string       `json:"cluster_id"`
	Time       time.Time    `json:"time"`
	Program    string       `json:"program"`
	Format     uint32       `json:"format"`
	Partitions int          `json:"partitions"`
	Rows       uint64       `json:"rows"`
	Bytes      uint64       `json:"bytes"`
	HeldMillis float64      `json:"held_ms"`
	Attempts   uint32       `json:"attempts"`
	Encrypted  bool         `json:"encrypted,omitempty"`
	Took       string       `json:"took,omitempty"`
	Kinds      []backupKind `json:"kinds"`
	Files      []backupFile `json:"files"`
	// Releases are those of the application on the members.
	Releases []string `json:"releases,omitempty"`
	// Lost are the partitions that a partial backup lacks.
	Lost []uint64 `json:"lost_partitions,omitempty"`
	// Skipped are the damaged actors and ranges of rows that a partial backup lacks.
	Skipped []string `json:"skipped,omitempty"`
}

type backupKind struct {
	Kind    string `json:"kind"`
	Version uint64 `json:"version"`
}

type backupFile struct {
	Partition uint64 `json:"partition"`
	Name      string `json:"name"`
	Node      string `json:"node"`
	Rows      uint64 `json:"rows"`
	Bytes     uint64 `json:"bytes"`
	Index     uint64 `json:"index"`
	SHA256    string `json:"sha256"`
}

func backupViewOf(path string, m *messages.BackupManifest) *backupView {
	v := &backupView{
		Path: path, ID: m.GetId(), Cluster: m.GetClusterId(),
		Time: time.Unix(0, m.GetTime()).UTC(), Program: m.GetProgram(), Format: m.GetFormat(),
		Partitions: int(m.GetTable().GetPartitionCount()), HeldMillis: float64(m.GetHeld()/1000) / 1000,
		Attempts: m.GetAttempts(), Kinds: []backupKind{},
		Lost: m.GetLost(), Skipped: m.GetSkipped(), Releases: protocol.ReleasesOf(m.GetTable()),
	}
	for _, k := range m.GetKinds() {
		v.Kinds = append(v.Kinds, backupKind{k.GetKind(), k.GetVersion()})
	}
	for _, f := range m.GetFiles() {
		v.Rows += f.GetRows()
		v.Bytes += f.GetBytes()
		v.Files = append(v.Files, backupFile{
			f.GetPartition(), f.GetName(), f.GetNode(), f.GetRows(), f.GetBytes(), f.GetIndex(), fmt.Sprintf("%x", f.GetSha256()),
		})
	}
	return v
}

// skippedText lists what a backup lacks because it was damaged.
func skippedText(p *term.Page, skipped []string) {
	if len(skipped) > 0 {
		p.Linef("%s it lacks this damaged data; keep your last complete backup", p.Paint(term.Red, "partial:"))
	}
	for _, name := range skipped {
		p.Linef("  %s", term.Printable(name))
	}
}

func (v *backupView) text(p *term.Page) {
	p.Linef("backup %s of %s, cluster %s", v.ID, v.Time.Format(time.RFC3339), v.Cluster)
	p.Linef("%s, %s, %s, in %s",
		term.Quantity(v.Partitions-len(v.Lost), "partition"), term.Quantity(int(v.Rows), "row"), term.Size(v.Bytes), term.Printable(v.Path))
	if len(v.Lost) > 0 {
		p.Linef("%s it lacks the lost %s; keep your last complete backup", p.Paint(term.Red, "partial:"), ring.Ranges(v.Lost))
	}
	skippedText(p, v.Skipped)
	if len(v.Releases) > 0 {
		p.Linef("release %s", term.Printable(strings.Join(v.Releases, ", ")))
	}
	if v.Encrypted {
		p.Linef("encrypted with age")
	}
	p.Linef("masters paused for %.1f ms, in attempt %d", v.HeldMillis, v.Attempts)
	if v.Took != "" {
		p.Linef("finished in %s", v.Took)
	}
	if !p.Wide {
		return
	}
	var rows [][]string
	for _, k := range v.Kinds {
		rows = append(rows, []string{k.Kind, strconv.FormatUint(k.Version, 10)})
	}
	p.Linef("")
	p.Table([]string{"KIND", "VERSION"}, rows)
	rows = nil
	for _, f := range v.Files {
		rows = append(rows, []string{
			strconv.FormatUint(f.Partition, 10), f.Node, strconv.FormatUint(f.Rows, 10),
			strconv.FormatUint(f.Bytes, 10), strconv.FormatUint(f.Index, 10),
		})
	}
	p.Linef("")
	p.Table([]string{"PARTITION", "NODE", "ROWS", "BYTES", "INDEX"}, rows)
}

func backupInspectCommand(env *cli.Env) *cobra.Command {
	var out cli.Output
	var from cli.BackupSource
	c := &cobra.Command{
		Use:     "inspect LOCATION",
		Short:   "Show the contents of a backup",
		Long:    "Reads the manifest of a backup and checks that all files exist.\nUse 'backup verify' to check their contents.",
		Example: "  ringmaster backup inspect monday.tar -o wide",
		Args:    cli.Between(1, 1, "one backup"),
		RunE: func(c *cobra.Command, args []string) error {
			found, err := from.Find(c.Context(), env, args[0])
			if err != nil {
				return failedCheck(err)
			}
			r, err := found.Open(c.Context())
			if err != nil {
				return failedCheck(err)
			}
			defer r.Close()
			v := backupViewOf(found.Location, r.Manifest())
			v.Encrypted = found.Encrypted
			return env.Print(&out, v, v.text, func() []string { return []string{v.ID} })
		},
	}
	from.AddFlags(c)
	out.AddFlags(c)
	return c
}

// failedCheck gives an error the exit code of a bad backup, unless it is one of the store or of keys.
func failedCheck(err error) error {
	if _, coded := errors.AsType[*exit.Error](err); coded {
		return err
	}
	return exit.With(exit.Check, err)
}

func backupVerifyCommand(env *cli.Env) *cobra.Command {
	var from cli.BackupSource
	var out cli.Output
	c := &cobra.Command{
		Use:   "verify LOCATION",
		Short: "Verify a backup's checksums and consistency",
		Long: `Verifies all checksums, reads every row and checks that the partitions are
consistent: every received message was sent, and every sent message is
received or still waits for delivery. Exits with 8 if it finds a problem, or
if the backup is partial. With --at, it verifies the state of that time, and
thus the archive of the log since the backup before it.`,
		Example: "  ringmaster backup verify monday.tar\n  ringmaster backup verify s3://backups/shop --identity-file backup.key",
		Args:    cli.Between(1, 1, "one backup"),
		RunE: func(c *cobra.Command, args []string) error {
			defer from.Close()
			r, err := from.Open(c.Context(), env, args[0])
			if err != nil {
				return failedCheck(err)
			}
			defer r.Close()
			return backupVerify(env, from.Origin(r.Location()), r, &out)
		},
	}
	from.AddFlags(c)
	from.AddAtFlag(c)
	out.AddFlags(c)
	return c
}

type verifyView struct {
	Path string `json:"path"`
	ID   string `json:"id"`
	*backup.Report
}

func backupVerify(env *cli.Env, location string, r *backup.Reader, out *cli.Output) error {
	report, err := backup.Verify(backups.Verifying(r, env.Say))
	if err != nil {
		return failedCheck(cli.ExplainBackupError(err))
	}
	v := &verifyView{location, r.Manifest().GetId(), report}
	if err := env.Print(out, v, v.text, func() []string { return []string{v.ID} }); err != nil {
		return err
	}
	if n := len(report.Problems); n > 0 {
		return exit.Errorf(exit.Check, "the backup is damaged or incomplete: %s", term.Quantity(n, "problem"))
	}
	if len(report.Lost) > 0 {
		return exit.Errorf(exit.Check, "the backup is consistent but partial: it lacks the lost %s", ring.Ranges(report.Lost))
	}
	if len(report.Skipped) > 0 {
		return exit.Errorf(exit.Check, "the backup is consistent but partial: it lacks damaged data")
	}
	return nil
}

func (v *verifyView) text(p *term.Page) {
	p.Linef("%d partitions, %d rows: %d actors, %d bucket entries, %d timers, %d tasks, %d events, %d sessions", v.Partitions, v.Rows,
		v.Actors, v.Entries, v.Timers, v.Works, v.Events, v.Sessions)
	p.Linef("%d undelivered messages, %d of them already received, in %d streams", v.Sends, v.Arrived, v.Streams)
	if v.Prepared > 0 {
		p.Linef("%s of open transactions, which a restore finishes", term.Quantity(int(v.Prepared), "prepared turn"))
	}
	for _, problem := range v.Problems {
		p.Linef("%s %s", p.Paint(term.Red, "problem:"), problem)
	}
	skippedText(p, v.Skipped)
	for _, send := range v.OneSided {
		p.Linef("%s %s", p.Paint(term.Yellow, "warning:"), send)
	}
	switch {
	case len(v.Problems)+len(v.Lost)+len(v.Skipped) > 0:
	case len(v.OneSided) > 0:
		p.Linef("complete; the cluster itself lost one side of these sends when its history went back")
	default:
		p.Linef("complete and consistent")
	}
}
