package cmd

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/program"
)

type app struct {
	behaviors []*actors.Behavior
	streams   Streams
	getenv    func(string) (string, bool)
	// args is the command line.
	args []string
	// started is set once the command line is valid.
	started bool

	color      string
	quiet      bool
	configFile string
	// nodeConfig has the flags of the node command.
	nodeConfig *nodeConfig
	// sources are those of this command's flags.
	sources sources

	// top is the root command. program is what the user types to run it, and reach the
	// flags that select the same nodes; see pasteable.
	top     *cobra.Command
	program program.Program
	reach   string
}

// The groups of commands in the help text.
const (
	groupRun     = "run"
	groupInspect = "look"
	groupUse     = "use"
	groupDevelop = "make"
	groupOperate = "operate"
	groupVerify  = "prove"
)

func (a *app) root() *cobra.Command {
	a.program.Executable = cmp.Or(a.program.Executable, ownName)
	root := &cobra.Command{
		Use:         a.program.ShellName(),
		Annotations: map[string]string{cobra.CommandDisplayNameAnnotation: a.program.Name()},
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
		Args:              knownCommand,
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
	root.PersistentFlags().StringVar(&a.color, "color", "auto", "auto, always or never; auto respects NO_COLOR")
	root.PersistentFlags().BoolVarP(&a.quiet, "quiet", "q", false, "print only data and errors")
	root.PersistentFlags().StringVar(&a.configFile, "config", "", "YAML or TOML file with values for flags")
	_ = root.MarkPersistentFlagFilename("config", "yaml", "yml", "toml")
	add := func(group string, commands ...*cobra.Command) {
		for _, c := range commands {
			c.GroupID = group
			root.AddCommand(c)
		}
	}
	add(groupRun, a.devCommand(), a.nodeCommand())
	add(groupInspect, a.statusCommand(), a.membersCommand(), a.ringCommand(), a.partitionsCommand(), a.kindsCommand(),
		a.actorsCommand(), a.actorCommand(), a.indexesCommand(), a.failingCommand(), a.watchCommand(), a.treeCommand(), a.eventsCommand(), a.dashboardCommand(), a.probeCommand(),
		a.doctorCommand(), a.debugCommand())
	add(groupUse, a.callCommand(), a.outcomeCommand(), a.benchCommand())
	add(groupOperate, a.configCommand(), a.rebalanceCommand(), a.backupCommand(), a.restoreCommand(), a.recoverCommand(), a.upgradeCommand(), a.certsCommand())
	add(groupOperate, a.keyringCommand(), a.accessCommand(), a.joinTokenCommand(), a.subscriptionCommand())
	add(groupVerify, a.simCommand(), a.chaosCommand(), a.auditCommand())
	add(groupDevelop, a.newCommand(), a.generateCommand(), a.labCommand())
	root.AddCommand(a.versionCommand(), a.explainCommand())
	root.SetFlagErrorFunc(flagError)
	root.SetHelpTemplate(root.HelpTemplate() + "{{if not .HasParent}}\n" + exitCodes + "\n{{end}}")
	root.InitDefaultHelpCmd()
	strictHelp(root)
	a.program.AddCompletion(root)
	everyCommand(root, describeEnvironment)
	everyCommand(root, lenientFlags)
	a.top = root
	everyCommand(root, func(c *cobra.Command) {
		c.Long, c.Example = a.pasteable(c.Long), a.pasteable(c.Example)
		c.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = a.pasteable(f.Usage) })
	})
	return root
}

func everyCommand(c *cobra.Command, do func(*cobra.Command)) {
	do(c)
	for _, sub := range c.Commands() {
		everyCommand(sub, do)
	}
}

// environmentName is the environment variable of a flag.
func environmentName(flag string) string {
	return "RINGMASTER_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// onlyGiven disables the environment variable of a flag. A destructive command must not
// pick its cluster from a variable that was set for harmless ones.
func onlyGiven(f *pflag.FlagSet, name string) {
	f.Lookup(name).Annotations = map[string][]string{onlyGivenKey: nil}
}

const onlyGivenKey = "ringmaster_only_given"

func isOnlyGiven(f *pflag.Flag) bool {
	_, is := f.Annotations[onlyGivenKey]
	return is || f.Name == "help"
}

// describeEnvironment adds the environment variables to the help texts of flags.
func describeEnvironment(c *cobra.Command) {
	describe := func(f *pflag.Flag) {
		if !isOnlyGiven(f) && !strings.Contains(f.Usage, environmentName(f.Name)) {
			f.Usage += " [" + environmentName(f.Name) + "]"
		}
	}
	for made := c; made != nil; made = made.Parent() {
		if name := made.Name(); made.HasParent() && (name == "completion" || name == "help") {
			return // cobra's own
		}
	}
	c.LocalNonPersistentFlags().VisitAll(describe)
	c.PersistentFlags().VisitAll(describe)
	c.SetUsageTemplate(usageTemplate)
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
	a.noteReach(c.Flags())
	from, err := a.configure(c.Flags())
	if !slices.Contains([]string{"auto", "always", "never"}, a.color) {
		err = errors.Join(err, fmt.Errorf("--color %q: use auto, always or never", a.color))
	}
	if err != nil {
		return err
	}
	a.started, a.sources = true, from
	return nil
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
		if err := knownCommand(c, rest); err != nil {
			return &exitError{ExitUsage, err}
		}
		c.InitDefaultHelpFlag()
		return c.Help()
	}
}

// flagError adds the most similar flag to the error of an unknown one. If a command before
// it is unknown, it reports that instead.
func flagError(c *cobra.Command, err error) error {
	if c.HasSubCommands() {
		if unknown := knownCommand(c, c.Flags().Args()); unknown != nil {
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

// knownCommand rejects unknown commands and suggests the most similar one.
func knownCommand(c *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range c.Commands() {
		names = append(names, sub.Name())
	}
	if near := actors.Nearest(args[0], names); near != "" {
		return fmt.Errorf("unknown command %q. Did you mean %q?", args[0], near)
	}
	return fmt.Errorf("unknown command %q", args[0])
}

// between checks the number of arguments; what describes them.
func between(least, most int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return fmt.Errorf("%s takes %s; got %s", c.CommandPath(), what, quantity(len(args), "argument"))
		}
		return nil
	}
}
