package operatecmd

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// setTimeout is longer than the nodes wait for a location, so that their errors arrive.
const setTimeout = time.Minute

// setFlags are the flags that change a schedule.
type setFlags struct {
	given                    func(name string) bool
	cron, zone               string
	every, maxAge, timeLimit time.Duration
	logEvery                 time.Duration
	keep, rate               int
	recipients               cli.RecipientsFlag
	noEncryption, force      bool
}

func setCommand(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "set [LOCATION]",
		Short: "Create or change the backup schedule",
		Long: `LOCATION is s3://bucket/prefix, or a directory on the nodes. Every node must
be able to write there, with the AWS_* variables of its own environment. The
first backup starts at once.

With --log-every, the nodes also archive their logs there, so that a restore
with --at reaches any time since the oldest backup. A directory must then be
shared by all nodes.

If a schedule exists, what you leave out stays as it is. The exception is
--keep and --max-age, which are one setting: if you give only one, the other
is removed. The last good backup always stays.`,
		Example: `  ringmaster backup schedule set /mnt/backups --every 6h --keep 28
  ringmaster backup schedule set s3://backups/shop --cron '0 3 * * *'
  ringmaster backup schedule set --log-every 5s
  ringmaster backup schedule set --max-age 30d --recipients-file backup.pub`,
		Args: cli.Between(0, 1, "one location"),
	}
	var f setFlags
	f.add(c)
	v := cli.RequestView(c, setTimeout)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := f.check(); err != nil {
			return err
		}
		return v.Run(c.Context(), env, func(ctx context.Context, client *nodeapi.Client) (*cli.Result, error) {
			return f.set(ctx, env, client, args)
		})
	}
	return c
}

func (f *setFlags) add(c *cobra.Command) {
	flags := c.Flags()
	f.given, f.rate = flags.Changed, operator.DefaultBackupRate
	flags.DurationVar(&f.every, "every", 0, "interval, counted from midnight UTC")
	flags.StringVar(&f.cron, "cron", "", "cron expression, such as '0 3 * * *' or @daily")
	flags.StringVar(&f.zone, "time-zone", "UTC", "time zone of --cron, such as Europe/Berlin")
	flags.DurationVar(&f.logEvery, "log-every", 0, "archive the log at this interval, from 1s to 1m; 0: no archive")
	flags.IntVar(&f.keep, "keep", 0, "number of backups to keep; 30 without --max-age")
	flags.DurationVar(&f.maxAge, "max-age", 0, "delete backups that are older, except the one that the archive needs for this period")
	flags.Var(cli.RateFlag(&f.rate), "rate", "read rate per second over all nodes; default unit: MiB; 0: no limit")
	flags.DurationVar(&f.timeLimit, "time-limit", backups.DefaultTimeLimit, "give up an attempt that takes longer")
	flags.BoolVar(&f.noEncryption, "no-encryption", false, "remove the recipients")
	flags.BoolVar(&f.force, "force", false, "set the schedule even if nodes cannot write to the location")
	// A variable that was meant for another command must not change a stored schedule.
	flags.VisitAll(func(flag *pflag.Flag) { cli.OnlyGiven(flags, flag.Name) })
	f.recipients.AddFlags(c)
}

// check rejects the flags that the stored schedule would take for absent.
func (f *setFlags) check() error {
	switch {
	case f.given("every") && f.given("cron"):
		return exit.Errorf(exit.Usage, "give --every or --cron, not both")
	case f.given("every") && f.every < time.Second:
		return exit.Errorf(exit.Usage, "--every %v is too short; use at least 1s", f.every)
	case f.given("keep") && f.keep < 1:
		return exit.Errorf(exit.Usage, "--keep must be at least 1; for no limit on the number, give only --max-age")
	case f.given("max-age") && f.maxAge < time.Second:
		return exit.Errorf(exit.Usage, "--max-age must be at least 1s; for no limit on the age, give only --keep")
	case f.logEvery != 0 && (f.logEvery < backups.LogEveryMin || f.logEvery > backups.LogEveryMax):
		return exit.Errorf(exit.Usage, "--log-every must be between %s and %s, or 0 for no archive",
			duration(backups.LogEveryMin), duration(backups.LogEveryMax))
	case f.timeLimit < time.Second:
		return exit.Errorf(exit.Usage, "--time-limit must be at least 1s")
	}
	return nil
}

func (f *setFlags) set(ctx context.Context, env *cli.Env, client *nodeapi.Client, args []string) (*cli.Result, error) {
	before, err := nodeapi.Get[backups.View](ctx, client, backups.Path)
	if err != nil {
		return nil, err
	}
	m := backups.SetRequest{Force: f.force}
	if before.Schedule != nil {
		m.Schedule = *before.Schedule
	}
	if len(args) > 0 {
		m.Location = resolve(ctx, client, args[0])
	}
	if err := f.apply(&m.Schedule); err != nil {
		return nil, err
	}
	view, err := nodeapi.Post[backups.View](ctx, client, backups.SchedulePath, m)
	if err != nil {
		return nil, err
	}
	if view.Schedule == nil {
		return nil, exit.Errorf(exit.Failed, "the schedule was set, but another client has deleted it")
	}
	for _, warning := range view.Warnings {
		env.Say("warning: %s", term.Printable(warning))
	}
	if old := before.Schedule; old != nil && old.Location != view.Schedule.Location && len(before.Backups) > 0 {
		env.Say("the backups%s in %s stay, and no longer expire", andArchive(old), old.Location)
	}
	return &cli.Result{Value: view, Names: func() []string { return []string{view.Schedule.Location} }, Text: func(p *term.Page) {
		scheduleText(p, &view)
	}}, nil
}

func andArchive(s *backups.Schedule) string {
	if s.LogEvery() == 0 {
		return ""
	}
	return " and the archive"
}

// apply changes what the flags name.
func (f *setFlags) apply(s *backups.Schedule) error {
	if f.given("every") {
		s.EveryMillis = f.every.Milliseconds()
		s.Cron, s.Zone = "", ""
	}
	if f.given("cron") {
		s.Cron, s.EveryMillis = f.cron, 0
	}
	if f.given("log-every") {
		s.LogEveryMillis = f.logEvery.Milliseconds()
	}
	if f.given("time-zone") {
		s.Zone = f.zone
	}
	if f.given("keep") || f.given("max-age") {
		s.Keep = f.keep
		s.MaxAgeMillis = f.maxAge.Milliseconds()
	}
	if f.given("rate") {
		s.Rate = f.rate
		if f.rate == 0 {
			s.Rate = -1
		}
	}
	if f.given("time-limit") {
		s.TimeoutMillis = f.timeLimit.Milliseconds()
	}
	keys, err := f.recipients.Keys()
	switch {
	case err != nil:
		return err
	case f.noEncryption && len(keys) > 0:
		return exit.Errorf(exit.Usage, "give recipients or --no-encryption, not both")
	case f.noEncryption || len(keys) > 0:
		s.Recipients = keys
	}
	return nil
}

// resolve makes a relative path absolute if the nodes run on this machine. Other nodes reject it.
func resolve(ctx context.Context, client *nodeapi.Client, location string) string {
	elsewhere := slices.ContainsFunc(client.Remote.Addrs, func(a string) bool { return !nodehttp.IsLoopback(a) })
	if elsewhere || strings.TrimSpace(location) == "" || backups.IsRemote(location) || backups.Check(location) != nil {
		return location
	}
	if filepath.IsAbs(location) || isForwarded(ctx, client) {
		return location
	}
	if abs, err := filepath.Abs(location); err == nil {
		return abs
	}
	return location
}

// isForwarded reports whether the given address only leads to another machine or container: its node is not at its own address.
func isForwarded(ctx context.Context, client *nodeapi.Client) bool {
	view, _ := nodeapi.Get[apitypes.MembersView](ctx, client, "/v1/members") // the next request reports an error
	return slices.ContainsFunc(view.Members, func(m apitypes.MemberStatus) bool { return m.Self && client.Relayed(ctx, &m) })
}
