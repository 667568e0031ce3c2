package cmd

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actorcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/certdir"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/devcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/importcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/inspectcmd"
	"github.com/ringmaster/ringmaster/cmd/internal/noderun"
	"github.com/ringmaster/ringmaster/cmd/internal/operatecmd"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/reload"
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
		c.Long = a.Pasteable(c.Long)
		c.Example = a.Pasteable(c.Example)
		c.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = a.Pasteable(f.Usage) })
	})
	return a
}

// fresh returns an app with the same environment and separate flags.
func (a *app) fresh() *app { return newApp(*a.Env) }

func (a *app) root() *cobra.Command {
	root := &cobra.Command{
		Use:         a.Program.ShellName(),
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: a.Program.Name()},
		Short:       "Run, inspect and call replicated Go actors",
		Long: `Ringmaster runs actors on a cluster of nodes. The nodes find each other by
gossip and replicate the state of every actor.

Create a project with 'ringmaster new', or try a local cluster with
'ringmaster dev'.`,
		Example: `  ringmaster new shop
  ringmaster dev
  ringmaster call counter/alice Add '{"delta":1}'
  ringmaster status`,
		SilenceErrors:     true,
		SilenceUsage:      true,
		PersistentPreRunE: a.prepare,
		Args:              cli.KnownCommand,
		RunE:              func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	root.PersistentFlags().StringVar(&a.Color, "color", "auto", "auto, always or never; auto respects NO_COLOR")
	root.PersistentFlags().BoolVarP(&a.Quiet, "quiet", "q", false, "print only data and errors")
	root.PersistentFlags().StringVar(&a.configFile, "config", "", "YAML or TOML file with values for flags")
	_ = root.MarkPersistentFlagFilename("config", "yaml", "yml", "toml")
	if onlyDev {
		root.AddCommand(a.devCommand())
	} else {
		a.addCommands(root)
	}
	root.SetFlagErrorFunc(flagError)
	// The commands that cobra adds afterwards name no variables in their help.
	cli.EveryCommand(root, cli.DescribeVariables)
	addHelp(root)
	a.Program.AddCompletion(root)
	cli.EveryCommand(root, cli.MakeLenient)
	if a.Completing {
		cli.EveryCommand(root, cli.RegisterOfferedValues)
	}
	return root
}

// addCommands adds the commands in the groups of 'help --all'. Each group is also a page of the reference.
func (a *app) addCommands(root *cobra.Command) {
	group := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title})
		for _, c := range commands {
			c.GroupID = title
			root.AddCommand(c)
		}
	}
	env := a.Env
	actor := actorcmd.Actor(env)
	backup := operatecmd.Backup(env)
	actor.AddCommand(operatecmd.RestoreActors(env), operatecmd.UndoTurns(env))
	backup.AddCommand(operatecmd.BackupSchedule(env))
	group("Develop", newProjectCommand(env), a.devCommand(), generateCommand(env), labCommand(env))
	group("Use", actorcmd.Kinds(env), actorcmd.Call(env), actorcmd.Outcome(env), inspectcmd.Watch(env), actorcmd.Actors(env), actor,
		actorcmd.Indexes(env), workflowcmd.Workflow(env), actorcmd.Subscription(env), importcmd.Import(env), operatecmd.Export(env))
	group("Verify", simCommand(env), chaosCommand(env), rehearsal.Command(env), auditCommand(env), benchCommand(env))
	group("Run", a.nodeCommand(), a.configCommand(), securitycmd.JoinToken(env))
	group("Inspect", inspectcmd.Status(env), inspectcmd.Dashboard(env), a.doctorCommand(), a.debugCommand(), inspectcmd.Probe(env),
		inspectcmd.Members(env), inspectcmd.Ring(env), inspectcmd.Partitions(env), inspectcmd.Events(env), inspectcmd.Tree(env),
		inspectcmd.Releases(env),
		actorcmd.Tasks(env), actorcmd.Topics(env), actorcmd.Erasures(env))
	group("Operate", actorcmd.Failing(env), operatecmd.Pause(env), operatecmd.Resume(env), operatecmd.Rebalance(env),
		operatecmd.Upgrade(env), backup, operatecmd.Restore(env), operatecmd.Recover(env))
	group("Secure", securitycmd.Certs(env), securitycmd.Keyring(env), securitycmd.Access(env))
	root.AddCommand(versionCommand(env), explainCommand(env))
}

func (a *app) devCommand() *cobra.Command {
	host := devcmd.Host{Args: func() []string { return a.args }, CompleteNode: a.completeNode}
	if !onlyDev {
		host.Watch = reload.Watch
	}
	return devcmd.Command(a.Env, host)
}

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
	if unknown.GetSpecifiedName() == certdir.SecretFlag && c.Flags().Lookup("certs-dir") != nil {
		return fmt.Errorf("%w. This command uses a node's files; run it there with --certs-dir DATA_DIR/certs", err)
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
