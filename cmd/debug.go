package cmd

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/doctor"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func (a *app) debugCommand() *cobra.Command {
	c := &cobra.Command{
		Use:     "debug",
		Short:   "Collect information for a bug report",
		Example: "  ringmaster debug bundle",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.bundleCommand())
	return c
}

func (a *app) bundleCommand() *cobra.Command {
	var b doctor.BundleConfig
	var r nodeapi.Remote
	var out cli.Output
	c := &cobra.Command{
		Use:   "bundle [FILE.zip]",
		Short: "Write a file with what a bug report needs",
		Long: `Collects the status, metrics and events of all nodes that answer, the
settings, and the results of 'ringmaster doctor'. With --config, it also uses
the settings of the node on this machine. Keys, tokens, actor keys and actor
states are left out. If nodes are down, the bundle lists what is missing.`,
		Example: `  ringmaster debug bundle
  ringmaster debug bundle report.zip --config node.yaml --log-file node.log
  ringmaster debug bundle --debug-addr 127.0.0.1:7423`,
		Args: cli.Between(0, 1, "at most one file name"),
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			if b.Profile < 0 || b.Profile > time.Minute {
				return exit.Errorf(exit.Usage, "--profile %v must be between 0 and 1m", b.Profile)
			}
			name := "ringmaster-debug-" + time.Now().UTC().Format("20060102T150405Z") + ".zip"
			if len(args) > 0 {
				name = args[0]
			}
			b.Doctor = a.doctorSettings(r, nil)
			b.Version = newVersionView()
			i, err := a.inspect(nil)
			b.SettingsErr = err
			if err == nil {
				b.Settings = i.view
				b.DebugAddr = cmp.Or(b.DebugAddr, i.node.DebugListen)
			}
			v, err := doctor.WriteBundle(c.Context(), name, b)
			if err != nil {
				return err
			}
			return a.Print(&out, v, func(p *term.Page) { bundleText(p, v) }, func() []string { return []string{v.File} })
		},
	}
	cli.RemoteFlags(c, &r, cli.ViewTimeout, "time limit for each answer of a node")
	f := c.Flags()
	f.Var(cli.ListenFlag(&b.DebugAddr),
		"debug-addr", "--debug-listen address of a node on this machine, for profiles; default: from --config")
	f.DurationVar(&b.Profile, "profile", 3*time.Second, "duration of the CPU profile; 0: none")
	f.StringVar(&b.LogFile, "log-file", "", "log of a node, to include its newest lines")
	out.AddFlags(c)
	return c
}

func bundleText(p *term.Page, v *doctor.BundleSummary) {
	p.Linef("%s  %s, %s", v.File, term.Size(uint64(v.Bytes)), term.Quantity(len(v.Files), "file"))
	for _, m := range v.Missing {
		p.Wrapped("  missing: ", "    ", m)
	}
}
