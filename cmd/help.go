package cmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
)

// commonCommands are those that the root's help lists, in the order in which a new user needs them. 'help --all' lists
// the others too.
var commonCommands = []string{
	"new", "dev", "generate", "kinds", "call", "actors", "workflow", "sim", "chaos", "node", "status", "dashboard", "doctor",
}

// helpWidth is the column at which the help wraps the descriptions of flags.
const helpWidth = 78

// addHelp adds the command help, and sets the layout of every command's help.
func addHelp(root *cobra.Command) {
	var all bool
	// A template would make the linker keep every exported method of the program.
	root.SetHelpFunc(func(c *cobra.Command, _ []string) {
		text := strings.TrimSpace(cmp.Or(c.Long, c.Short)) + "\n\n" + usage(c, all)
		if !c.HasParent() {
			text += "\n" + exitCodes + "\n"
		}
		fmt.Fprint(c.OutOrStdout(), text)
	})
	root.SetUsageFunc(func(c *cobra.Command) error {
		_, err := io.WriteString(c.OutOrStderr(), usage(c, all))
		return err
	})
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"})
	help.Short = "Show the help of a command, or list all commands"
	help.Flags().BoolVar(&all, "all", false, "list all commands, not only the common ones")
	cli.OnlyGiven(help.Flags(), "all")
	// cobra would answer an unknown command with the root's help.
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

// usage is the part of a command's help that follows its description. all lists all commands of the root.
func usage(c *cobra.Command, all bool) string {
	var b strings.Builder
	b.WriteString("Usage:\n")
	if c.Runnable() {
		fmt.Fprintf(&b, "  %s\n", c.UseLine())
	}
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "  %s [command]\n", c.CommandPath())
	}
	writeSection(&b, "Examples", c.Example)
	writeCommands(&b, c, all)
	writeFlags(&b, c)
	writeSection(&b, "Global flags", describeFlags(c.InheritedFlags()))
	if c.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nUse \"%s [command] --help\" for more information.\n", c.CommandPath())
	}
	return b.String()
}

// writeSection writes nothing if body is empty.
func writeSection(b *strings.Builder, title, body string) {
	if body != "" {
		fmt.Fprintf(b, "\n%s:\n%s\n", title, strings.TrimRight(body, " \n"))
	}
}

func writeCommands(b *strings.Builder, c *cobra.Command, all bool) {
	lines, groups := map[string]string{}, map[string]string{}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			lines[sub.Name()] = fmt.Sprintf("  %-*s  %s\n", sub.NamePadding(), sub.Name(), sub.Short)
			groups[sub.GroupID] += lines[sub.Name()]
		}
	}
	switch {
	case c.HasParent():
		writeSection(b, "Commands", groups[""])
	case all:
		for _, g := range c.Groups() {
			writeSection(b, g.Title, groups[g.ID])
		}
		writeSection(b, "More", groups[""])
	default:
		b.WriteString("\nCommon commands:\n")
		for _, name := range commonCommands {
			b.WriteString(lines[name])
		}
		fmt.Fprintf(b, "\nUse \"%s help --all\" to list all %d commands.\n", c.CommandPath(), len(lines))
	}
}

// writeFlags lists the command's own flags: those of each [cli.FlagGroup] in the order of their declaration, then the
// others by name.
func writeFlags(b *strings.Builder, c *cobra.Command) {
	var titles []string
	groups := map[string]*pflag.FlagSet{}
	others := pflag.NewFlagSet("", pflag.ContinueOnError)
	local := c.LocalFlags()
	c.Flags().SortFlags = false
	c.Flags().VisitAll(func(f *pflag.Flag) {
		title := cli.GroupOf(f)
		if title == "" {
			if local.Lookup(f.Name) != nil {
				others.AddFlag(f)
			}
			return
		}
		if groups[title] == nil {
			titles = append(titles, title)
			groups[title] = &pflag.FlagSet{} // unsorted
		}
		groups[title].AddFlag(f)
	})
	rest := "Flags"
	for _, title := range titles {
		writeSection(b, title, describeFlags(groups[title]))
		rest = "Other flags"
	}
	writeSection(b, rest, describeFlags(others))
}

// describeFlags lists flags with their descriptions. It shows a boolean flag as --name, where pflag would show --name[=true|false].
func describeFlags(flags *pflag.FlagSet) string {
	var shown pflag.FlagSet // unsorted
	flags.VisitAll(func(f *pflag.Flag) {
		plain := *f
		if f.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{f.Value} // hides IsBoolFlag
		}
		shown.AddFlag(&plain)
	})
	return shown.FlagUsagesWrapped(helpWidth)
}
