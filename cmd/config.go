package cmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

func (a *app) configCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Show, check and create configuration files",
		Long: `A configuration file has values for flags, in YAML or TOML. Every command
accepts it with --config or RINGMASTER_CONFIG and uses the settings that it
has flags for. Flags override environment variables, which override the file.`,
		Example: "  ringmaster config example >node.yaml\n  ringmaster config check node.yaml\n  ringmaster config show --config node.yaml",
		Args:    cli.KnownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.configShowCommand(), a.configCheckCommand(), a.configExampleCommand())
	return c
}

// An invocation is a command line that is examined instead of run.
type invocation struct {
	command *cobra.Command
	// node has the flags of the node command.
	node *noderun.Settings
	view *cli.SettingsView
}

// inspect parses a command line and sets its flags from the environment and the
// configuration file. The default is 'node' without flags.
func (a *app) inspect(args []string) (*invocation, error) {
	if len(args) == 0 {
		args = []string{"node"}
	}
	other := a.fresh()
	root := other.tree
	other.configFile = a.configFile
	c, rest, err := root.Find(args)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	if c == root {
		return nil, exit.Errorf(exit.Usage, "%s is not a command of %s", args[0], a.Program.Name())
	}
	if err := c.ParseFlags(rest); err != nil {
		return nil, exit.With(exit.Usage, fmt.Errorf("%s: %w", c.CommandPath(), flagError(c, err)))
	}
	from, err := other.configure(c)
	if err != nil {
		return nil, exit.With(exit.Usage, err)
	}
	return &invocation{c, other.node, cli.ShowSettings(c, other.configFile, from)}, nil
}

func (a *app) configShowCommand() *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:   "show [COMMAND [FLAGS]]",
		Short: "Show the value and source of each flag",
		Long: `Shows which values a command would use, and whether they come from a flag, an
environment variable, the configuration file or the default. The default
command is 'node'. Secrets are hidden.`,
		Example: `  ringmaster config show --config node.yaml
  ringmaster config show node --config node.yaml --listen 127.0.0.1:7430
  ringmaster config show -o json status`,
		RunE: func(_ *cobra.Command, args []string) error {
			i, err := a.inspect(args)
			if err != nil {
				return err
			}
			a.warnOfVariables(i.command)
			v := i.view
			names := cli.Names(v.Settings, func(s cli.SettingValue) string { return s.Name })
			return a.Print(&out, v, func(p *term.Page) { configText(p, v) }, names)
		},
		ValidArgsFunction: a.completeCommand,
	}
	out.AddFlags(c)
	c.Flags().SetInterspersed(false)
	return c
}

func configText(p *term.Page, v *cli.SettingsView) {
	var rows [][]string
	for _, s := range v.Settings {
		value := s.Value
		if s.Hidden {
			value = "(hidden)"
		}
		rows = append(rows, []string{s.Name, value, s.Source})
	}
	p.Table([]string{"SETTING", "VALUE", "SOURCE"}, rows)
}

func (a *app) completeCommand(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	c, _, err := a.tree.Find(args)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	for _, sub := range c.Commands() {
		names = append(names, sub.Name())
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

func (a *app) configExampleCommand() *cobra.Command {
	var asTOML bool
	c := &cobra.Command{
		Use:     "example [COMMAND]",
		Short:   "Print a commented configuration file",
		Long:    "Prints a file with all settings of a command, by default 'node', as comments\nwith their meaning and default.",
		Example: "  ringmaster config example >node.yaml\n  ringmaster config example --toml >node.toml",
		RunE: func(_ *cobra.Command, args []string) error {
			// The user's own configuration must not be part of the example.
			blank := a.fresh()
			blank.Getenv = func(string) (string, bool) { return "", false }
			i, err := blank.inspect(args)
			if err != nil {
				return err
			}
			_, err = a.Out.Write([]byte(a.Pasteable(cli.ExampleFile(i.command, asTOML))))
			return err
		},
		ValidArgsFunction: a.completeCommand,
	}
	c.Flags().BoolVar(&asTOML, "toml", false, "print TOML instead of YAML")
	return c
}

func (a *app) configCheckCommand() *cobra.Command {
	var out cli.Output
	c := &cobra.Command{
		Use:   "check FILE",
		Short: "Report the mistakes in a configuration file",
		Long: `Reports every mistake with its line. Exits with 8 if there are any.

It works on any machine, because it opens no certificate, key or other file
that the settings name. To check those, run 'ringmaster doctor --config FILE'
on the node's machine.`,
		Example: "  ringmaster config check node.yaml",
		Args:    cli.Between(1, 1, "the name of a file"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := out.Check(); err != nil {
				return err
			}
			v, err := cli.CheckSettings(args[0], func() (*cobra.Command, func() error) {
				other := a.fresh()
				return other.tree, other.node.Validate
			})
			if err != nil {
				return err
			}
			for i, p := range v.Problems {
				v.Problems[i].Text = noderun.WithoutFieldNames(strings.TrimPrefix(p.Text, cluster.ErrConfig.Error()+": "))
			}
			names := func() (keys []string) {
				for _, p := range v.Problems {
					keys = append(keys, p.Key)
				}
				return keys
			}
			if err := a.Print(&out, v, func(p *term.Page) { checkedText(p, v) }, names); err != nil || len(v.Problems) == 0 {
				return err
			}
			return exit.Errorf(exit.Check, "%s has %s", v.File, term.Quantity(len(v.Problems), "problem"))
		},
		ValidArgsFunction: cobra.FixedCompletions([]string{"yaml", "yml", "toml"}, cobra.ShellCompDirectiveFilterFileExt),
	}
	out.AddFlags(c)
	return c
}

func checkedText(p *term.Page, v *cli.CheckedFile) {
	for i := range v.Problems {
		p.Linef("%s", cli.ProblemLine(v.File, &v.Problems[i]))
	}
	if len(v.Problems) == 0 {
		p.Linef("%s: %s, no problems", v.File, term.Quantity(v.Settings, "setting"))
	}
}
