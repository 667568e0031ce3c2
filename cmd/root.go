package cmd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actorcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/importcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/inspectcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/operatecmd"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/securitycmd"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/cmd/internal/workflowcmd"
)

// app is one command line with its tree of commands.
type app struct {
	*cli.Env
	tree  *cobra.Command
	hints term.Hints
	// args is the command line.
	args []string
	// started is set once the command line is valid.
	started bool

	configFile string
	// node has the flags of the node command.
	node *noderun.Settings
	// sources are those of this command's flags.
	sources cli.SettingSources
}

// newApp builds the commands for an environment.
func newApp(env cli.Env) *app {
	a := &app{Env: &env}
	a.tree = a.root()
	a.hints = term.Hints{Name: a.Program.Name(), Root: a.tree}
	a.Rewrite = a.hints.Rewrite
	cli.EveryCommand(a.tree, func(c *cobra.Command) {
		c.Long, c.Example = a.Pasteable(c.Long), a.Pasteable(c.Example)
		c.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = a.Pasteable(f.Usage) })
	})
	return a
}

// fresh returns an app with the same environment and separate flags.
func (a *app) fresh() *app { return newApp(*a.Env) }

// The groups of commands in the help text.
const (
	groupRun     = "run"
	groupInspect = "inspect"
	groupUse     = "use"
	groupDevelop = "develop"
	groupOperate = "operate"
	groupVerify  = "verify"
)

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:         a.Program.ShellName(),
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: a.Program.Name()},
		Short:       "Run, inspect and call replicated Go actors",
		Long: `Ringmaster runs actors on a cluster of nodes. The nodes find each other by
gossip and replicate the state of every actor.

Start with 'ringmaster dev', a local cluster in one process.`,
		Example: `  ringmaster dev
  ringmaster call counter/alice Add '{"delta":1}'
  ringmaster status`,
		SilenceErrors:     true,
		SilenceUsage:      true,
		PersistentPreRunE: a.prepare,
		Args:              cli.KnownCommand,
		RunE:              func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.AddGroup(
		&cobra.Group{ID: groupRun, Title: "Run:"},
		&cobra.Group{ID: groupInspect, Title: "Inspect:"},
		&cobra.Group{ID: groupUse, Title: "Use:"},
		&cobra.Group{ID: groupOperate, Title: "Operate:"},
		&cobra.Group{ID: groupVerify, Title: "Verify:"},
		&cobra.Group{ID: groupDevelop, Title: "Develop:"},
	)
	root.PersistentFlags().StringVar(&a.Color, "color", "auto", "auto, always or never; auto respects NO_COLOR")
	root.PersistentFlags().BoolVarP(&a.Quiet, "quiet", "q", false, "print only data and errors")
	root.PersistentFlags().StringVar(&a.configFile, "config", "", "YAML or TOML file with values for flags")
	_ = root.MarkPersistentFlagFilename("config", "yaml", "yml", "toml")
	add := func(group string, commands ...*cobra.Command) {
		for _, c := range commands {
			c.GroupID = group
			root.AddCommand(c)
		}
	}
	env := a.Env
	actor := actorcmd.Actor(env)
	actor.AddCommand(operatecmd.RestoreActors(env))
	add(groupRun, a.devCommand(), a.nodeCommand())
	add(groupInspect, inspectcmd.Status(env), inspectcmd.Members(env), inspectcmd.Ring(env), inspectcmd.Partitions(env),
		inspectcmd.Watch(env), inspectcmd.Tree(env), inspectcmd.Events(env), inspectcmd.Dashboard(env), inspectcmd.Probe(env),
		actorcmd.Kinds(env), actorcmd.Actors(env), actor, actorcmd.Indexes(env), actorcmd.Tasks(env), actorcmd.Failing(env),
		actorcmd.Erasures(env),
		a.doctorCommand(), a.debugCommand())
	add(groupUse, actorcmd.Call(env), actorcmd.Outcome(env), workflowcmd.Workflow(env), importcmd.Import(env), benchCommand(env))
	backup := operatecmd.Backup(env)
	backup.AddCommand(operatecmd.BackupSchedule(env))
	add(groupOperate, a.configCommand(), operatecmd.Rebalance(env), backup, operatecmd.Restore(env),
		operatecmd.Pause(env), operatecmd.Resume(env),
		operatecmd.Export(env), operatecmd.Recover(env), operatecmd.Upgrade(env), actorcmd.Subscription(env),
		securitycmd.Certs(env), securitycmd.Keyring(env), securitycmd.Access(env), securitycmd.JoinToken(env))
	add(groupVerify, simCommand(env), chaosCommand(env), rehearsal.Command(env), auditCommand(env))
	add(groupDevelop, newProjectCommand(env), generateCommand(env), labCommand(env))
	root.AddCommand(versionCommand(env), explainCommand(env))
	root.SetFlagErrorFunc(flagError)
	root.SetHelpTemplate(root.HelpTemplate() + "{{if not .HasParent}}\n" + exitCodes + "\n{{end}}")
	root.SetUsageTemplate(usageTemplate)
	// The commands that cobra adds afterwards name no variables in their help.
	cli.EveryCommand(root, cli.DescribeVariables)
	root.InitDefaultHelpCmd()
	strictHelp(root)
	a.Program.AddCompletion(root)
	cli.EveryCommand(root, cli.MakeLenient)
	return root
}

// usageTemplate is cobra's template with flags wrapped at 78 columns.
const usageTemplate = `Usage:{{if .Runnable}}
  {{.UseLine}}{{end}}{{if .HasAvailableSubCommands}}
  {{.CommandPath}} [command]{{end}}{{if .HasExample}}

Examples:
{{.Example}}{{end}}{{if .HasAvailableSubCommands}}{{$cmds := .Commands}}{{if eq (len .Groups) 0}}

Commands:{{range $cmds}}{{if (or .IsAvailableCommand (eq .Name "help"))}}
  {{rpad .Name .NamePadding }}  {{.Short}}{{end}}{{end}}{{else}}{{range $group := .Groups}}

{{.Title}}{{range $cmds}}{{if (and (eq .GroupID $group.ID) (or .IsAvailableCommand (eq .Name "help")))}}
  {{rpad .Name .NamePadding }}  {{.Short}}{{end}}{{end}}{{end}}

More:{{range $cmds}}{{if (and (eq .GroupID "") (or .IsAvailableCommand (eq .Name "help")))}}
  {{rpad .Name .NamePadding }}  {{.Short}}{{end}}{{end}}{{end}}{{end}}{{if .HasAvailableLocalFlags}}

Flags:
{{.LocalFlags.FlagUsagesWrapped 78 | trimTrailingWhitespaces}}{{end}}{{if .HasAvailableInheritedFlags}}

Global flags:
{{.InheritedFlags.FlagUsagesWrapped 78 | trimTrailingWhitespaces}}{{end}}{{if .HasAvailableSubCommands}}

Use "{{.CommandPath}} [command] --help" for more information.{{end}}
`

// prepare sets the flags that are not on the command line.
func (a *app) prepare(c *cobra.Command, _ []string) error {
	a.hints.NoteReach(c.Flags())
	from, err := a.configure(c)
	if !slices.Contains([]string{"auto", "always", "never"}, a.Color) {
		err = errors.Join(err, fmt.Errorf("--color %q: use auto, always or never", a.Color))
	}
	if err != nil {
		return err
	}
	a.started, a.sources = true, from
	return nil
}

// configure applies the environment and then the configuration file, which a variable may name.
func (a *app) configure(c *cobra.Command) (cli.SettingSources, error) {
	from, err := cli.FromEnvironment(c.Flags(), a.Getenv)
	if a.configFile != "" {
		err = errors.Join(err, cli.FromFile(c, a.configFile, from))
	}
	return from, err
}

func (a *app) warnOfVariables(c *cobra.Command) {
	for _, warning := range cli.MisspelledVariables(c) {
		a.Say("warning: %s", warning)
	}
}

// strictHelp makes 'help' reject unknown commands. cobra would show the root's help.
func strictHelp(root *cobra.Command) {
	help, _, err := root.Find([]string{"help"})
	if err != nil {
		return
	}
	help.RunE = func(_ *cobra.Command, args []string) error {
		c, rest, err := root.Find(args)
		if err != nil {
			return err
		}
		if err := cli.KnownCommand(c, rest); err != nil {
			return exit.With(exit.Usage, err)
		}
		c.InitDefaultHelpFlag()
		return c.Help()
	}
}

// flagError adds the most similar flag to the error of an unknown one. If a command before
// it is unknown, it reports that instead.
func flagError(c *cobra.Command, err error) error {
	if c.HasSubCommands() {
		if unknown := cli.KnownCommand(c, c.Flags().Args()); unknown != nil {
			return unknown
		}
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) || len(unknown.GetSpecifiedName()) < 2 {
		return err
	}
	var names []string
	visit := func(f *pflag.Flag) { names = append(names, f.Name) }
	c.Flags().VisitAll(visit)
	c.InheritedFlags().VisitAll(visit)
	if near := actors.Nearest(unknown.GetSpecifiedName(), names); near != "" {
		return fmt.Errorf("%w. Did you mean --%s?", err, near)
	}
	return err
}
