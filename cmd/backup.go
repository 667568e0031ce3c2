package cmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/messages"
)

func (a *app) backupCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "backup",
		Short: "Create, inspect and verify cluster backups",
		Long: `A backup is a consistent snapshot of all partitions. The masters pause for a
few milliseconds, then the data of that moment is read while the cluster keeps
serving. It includes actor states, buckets, timers, undelivered messages and
the replies that make retries safe.`,
		Example: "  ringmaster backup create monday.tar\n  ringmaster backup verify monday.tar\n  ringmaster restore monday.tar",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.backupCreateCommand(), a.backupInspectCommand(), a.backupVerifyCommand())
	return c
}

func (a *app) backupCreateCommand() *cobra.Command {
	var r remote
	var cfg operator.BackupConfig
	var out output
	rate := operator.DefaultBackupRate
	c := &cobra.Command{
		Use:   "create PATH",
		Short: "Back up the running cluster",
		Long: `Writes a directory, or an archive if PATH ends in .tar. PATH must not exist.
Calls wait while the masters pause, for at most --hold; an attempt that takes
longer is aborted and repeated. If a recovery has left partitions without any
replica, the backup has the others and is marked as partial.`,
		Example: "  ringmaster backup create monday\n  ringmaster backup create /mnt/backups/monday.tar --rate 128",
		Args:    between(1, 1, "one path"),
		RunE: func(c *cobra.Command, args []string) error {
			cfg.Path, cfg.Rate = args[0], rate
			if rate == 0 {
				cfg.Rate = -1
			}
			return a.backupCreate(c.Context(), &r, cfg, &out)
		},
	}
	r.flags(c, time.Hour, "time limit")
	f := c.Flags()
	f.Var(byteRate{&rate}, "rate", "read rate per second over all nodes; default unit: MiB; 0: no limit")
	f.DurationVar(&cfg.HoldMax, "hold", operator.DefaultBackupHold, "maximum pause of the masters")
	f.IntVar(&cfg.Attempts, "attempts", operator.DefaultBackupAttempts, "maximum number of attempts")
	out.flags(c)
	return c
}

// operate runs an operation on the cluster within the time limit of the command.
func operate[T any](ctx context.Context, a *app, r *remote, do func(context.Context, *operator.Operator) (T, error)) (T, error) {
	var none T
	c, err := r.client() // checks the flags
	if err != nil {
		return none, err
	}
	c.close()
	tls, err := r.tlsConfig()
	if err != nil {
		return none, err
	}
	token, err := r.token()
	if err != nil {
		return none, err
	}
	o := operator.New(operator.Operator{Addrs: r.addrs, TLS: tls, Token: token, Program: version, Say: a.say})
	defer o.Close()
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	result, err := do(ctx, o)
	if e, is := errors.AsType[*operator.NodeError](err); is {
		err = &exitError{exitOfCode(e.Problem.Code), err}
	}
	return result, err
}

func (a *app) backupCreate(ctx context.Context, r *remote, cfg operator.BackupConfig, out *output) error {
	if err := out.check(); err != nil {
		return err
	}
	begin := time.Now()
	m, err := operate(ctx, a, r, func(ctx context.Context, o *operator.Operator) (*messages.BackupManifest, error) {
		return o.Backup(ctx, cfg)
	})
	if err != nil {
		return err
	}
	v := backupViewOf(cfg.Path, m)
	if len(v.Lost) > 0 {
		a.say("warning: the backup is partial")
	}
	v.Took = time.Since(begin).Round(time.Millisecond).String()
	return a.print(out, v, v.text, func() []string { return []string{v.Path} })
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
	Took       string       `json:"took,omitempty"`
	Kinds      []backupKind `json:"kinds"`
	Files      []backupFile `json:"files"`
	// Lost are the partitions that a partial backup lacks.
	Lost []uint64 `json:"lost_partitions,omitempty"`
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
		Path: path, ID: m.GetId(), Cluster: m.GetClusterId(), Time: time.Unix(0, m.GetTime()).UTC(), Program: m.GetProgram(), Format: m.GetFormat(),
		Partitions: int(m.GetTable().GetPartitionCount()), HeldMillis: float64(m.GetHeld()/1000) / 1000, Attempts: m.GetAttempts(), Kinds: []backupKind{},
		Lost: m.GetLost(),
	}
	for _, k := range m.GetKinds() {
		v.Kinds = append(v.Kinds, backupKind{k.GetKind(), k.GetVersion()})
	}
	for _, f := range m.GetFiles() {
		v.Rows, v.Bytes = v.Rows+f.GetRows(), v.Bytes+f.GetBytes()
		v.Files = append(v.Files, backupFile{f.GetPartition(), f.GetName(), f.GetNode(), f.GetRows(), f.GetBytes(), f.GetIndex(), fmt.Sprintf("%x", f.GetSha256())})
	}
	return v
}

func (v *backupView) text(p *page) {
	p.linef("backup %s of %s, cluster %s", v.ID, v.Time.Format(time.RFC3339), v.Cluster)
	p.linef("%s, %s, %s, in %s", quantity(v.Partitions-len(v.Lost), "partition"), quantity(int(v.Rows), "row"), size(v.Bytes), v.Path)
	if len(v.Lost) > 0 {
		p.linef("%s it lacks the lost %s; keep your last complete backup", p.app.paint(p.app.streams.Out, red, "partial:"), ring.Ranges(v.Lost))
	}
	p.linef("masters paused for %.1f ms, in attempt %d", v.HeldMillis, v.Attempts)
	if v.Took != "" {
		p.linef("finished in %s", v.Took)
	}
	if !p.wide {
		return
	}
	var rows [][]string
	for _, k := range v.Kinds {
		rows = append(rows, []string{k.Kind, strconv.FormatUint(k.Version, 10)})
	}
	p.linef("")
	p.table([]string{"KIND", "VERSION"}, rows)
	rows = nil
	for _, f := range v.Files {
		rows = append(rows, []string{strconv.FormatUint(f.Partition, 10), f.Node, strconv.FormatUint(f.Rows, 10), strconv.FormatUint(f.Bytes, 10), strconv.FormatUint(f.Index, 10)})
	}
	p.linef("")
	p.table([]string{"PARTITION", "NODE", "ROWS", "BYTES", "INDEX"}, rows)
}

func (a *app) backupInspectCommand() *cobra.Command {
	var out output
	c := &cobra.Command{
		Use:     "inspect PATH",
		Short:   "Show the contents of a backup",
		Long:    "Reads the manifest of a backup and checks that all files exist.\nUse 'backup verify' to check their contents.",
		Example: "  ringmaster backup inspect monday.tar -o wide",
		Args:    between(1, 1, "one backup"),
		RunE: func(_ *cobra.Command, args []string) error {
			r, err := backup.Open(args[0])
			if err != nil {
				return exitf(ExitCheck, "%w", err)
			}
			defer r.Close()
			v := backupViewOf(args[0], r.Manifest())
			return a.print(&out, v, v.text, func() []string { return []string{v.ID} })
		},
	}
	out.flags(c)
	return c
}

func (a *app) backupVerifyCommand() *cobra.Command {
	var out output
	c := &cobra.Command{
		Use:   "verify PATH",
		Short: "Verify a backup's checksums and consistency",
		Long: `Verifies all checksums, reads every row and checks that the partitions are
consistent: every received message was sent, and every sent message is
received or still in an outbox. Exits with 8 if it finds a problem, or if the
backup is partial.`,
		Example: "  ringmaster backup verify monday.tar",
		Args:    between(1, 1, "one backup"),
		RunE:    func(_ *cobra.Command, args []string) error { return a.backupVerify(args[0], &out) },
	}
	out.flags(c)
	return c
}

type verifyView struct {
	Path string `json:"path"`
	ID   string `json:"id"`
	*backup.Report
}

func (a *app) backupVerify(path string, out *output) error {
	r, err := backup.Open(path)
	if err != nil {
		return exitf(ExitCheck, "%w", err)
	}
	defer r.Close()
	for p := range r.Manifest().GetFiles() {
		if err := r.Check(uint64(p)); err != nil {
			return exitf(ExitCheck, "%w", err)
		}
	}
	report, err := backup.Verify(r)
	if err != nil {
		return exitf(ExitCheck, "%w", err)
	}
	v := &verifyView{path, r.Manifest().GetId(), report}
	if err := a.print(out, v, v.text, func() []string { return []string{v.ID} }); err != nil {
		return err
	}
	if n := len(report.Problems); n > 0 {
		return exitf(ExitCheck, "the backup is damaged or incomplete: %s", quantity(n, "problem"))
	}
	if len(report.Lost) > 0 {
		return exitf(ExitCheck, "the backup is consistent but partial: it lacks the lost %s", ring.Ranges(report.Lost))
	}
	return nil
}

func (v *verifyView) text(p *page) {
	p.linef("%d partitions, %d rows: %d actors, %d bucket entries, %d timers, %d tasks, %d events, %d sessions", v.Partitions, v.Rows,
		v.Actors, v.Entries, v.Timers, v.Works, v.Events, v.Sessions)
	p.linef("%d undelivered messages, %d of them already received, in %d streams", v.Sends, v.Arrived, v.Streams)
	for _, problem := range v.Problems {
		p.linef("%s %s", p.app.paint(p.app.streams.Out, red, "problem:"), problem)
	}
	if len(v.Problems)+len(v.Lost) == 0 {
		p.linef("complete and consistent")
	}
}
