package cmd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd/configfile"
)

func (a *app) configCommand() *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Show, check and create configuration files",
		Long: `A configuration file has values for flags, in YAML or TOML. Every command
accepts it with --config or RINGMASTER_CONFIG and uses the settings that it
has flags for. Flags override environment variables, which override the file.`,
		Example: "  ringmaster config example >node.yaml\n  ringmaster config check node.yaml\n  ringmaster config show --config node.yaml",
		Args:    knownCommand,
		RunE:    func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(a.configShowCommand(), a.configCheckCommand(), a.configExampleCommand())
	return c
}

// An invocation is a command line that is examined instead of run.
type invocation struct {
	// app is the invocation's own, so that its flags are separate.
	app     *app
	command *cobra.Command
	sources sources
}

// inspect parses a command line and sets its flags from the environment and the
// configuration file. The default is 'node' without flags.
func (a *app) inspect(args []string) (*invocation, error) {
	if len(args) == 0 {
		args = []string{"node"}
	}
	other := &app{behaviors: a.behaviors, streams: a.streams, getenv: a.getenv, program: a.program}
	root := other.root()
	other.configFile = a.configFile
	c, rest, err := root.Find(args)
	if err != nil {
		return nil, &exitError{ExitUsage, err}
	}
	if c == root {
		return nil, exitf(ExitUsage, "%s is not a command of %s", args[0], a.program.Name())
	}
	if err := c.ParseFlags(rest); err != nil {
		return nil, &exitError{ExitUsage, fmt.Errorf("%s: %w", c.CommandPath(), flagError(c, err))}
	}
	i := &invocation{app: other, command: c}
	if i.sources, err = other.configure(c.Flags()); err != nil {
		return nil, &exitError{ExitUsage, err}
	}
	return i, nil
}

// settingView is the value of a flag.
type settingView struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	// Source is "flag", "default", an environment variable, or FILE:LINE.
	Source string `json:"source"`
	// Hidden is set for secrets, whose value is left out.
	Hidden bool `json:"hidden,omitempty"`
}

// configView has the values of all flags of a command.
type configView struct {
	Command  string        `json:"command"`
	File     string        `json:"file,omitempty"`
	Settings []settingView `json:"settings"`
}

func (i *invocation) view() *configView {
	v := &configView{Command: i.command.Name(), File: i.app.configFile}
	i.command.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Name == "help" || f.Name == "config" {
			return
		}
		s := settingView{Name: f.Name, Value: valueText(f.Value), Source: i.sources[f.Name]}
		if s.Source == "" {
			s.Source = "default"
		}
		if isSecret(f) && s.Value != "" {
			s.Value, s.Hidden = "", true
		}
		v.Settings = append(v.Settings, s)
	})
	return v
}

// valueText writes a value as it may be given to its flag.
func valueText(v pflag.Value) string {
	if lenient, ok := v.(lenientValue); ok {
		v = lenient.Value
	}
	if list, ok := v.(pflag.SliceValue); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	if v.Type() == "duration" {
		return shortDuration(v.String())
	}
	return v.String()
}

func (a *app) configShowCommand() *cobra.Command {
	var out output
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
			a.warnOfVariables(i.command.Flags())
			v := i.view()
			names := func() (names []string) {
				for _, s := range v.Settings {
					names = append(names, s.Name)
				}
				return names
			}
			return a.print(&out, v, func(p *page) { configText(p, v) }, names)
		},
		ValidArgsFunction: a.completeCommand,
	}
	out.flags(c)
	c.Flags().SetInterspersed(false)
	return c
}

func configText(p *page, v *configView) {
	var rows [][]string
	for _, s := range v.Settings {
		value := s.Value
		if s.Hidden {
			value = "(hidden)"
		}
		rows = append(rows, []string{s.Name, value, s.Source})
	}
	p.table([]string{"SETTING", "VALUE", "SOURCE"}, rows)
}

func (a *app) completeCommand(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	c, _, err := a.top.Find(args)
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
			plain := &app{behaviors: a.behaviors, getenv: func(string) (string, bool) { return "", false }, program: a.program}
			i, err := plain.inspect(args)
			if err != nil {
				return err
			}
			_, err = a.streams.Out.Write([]byte(a.pasteable(i.example(asTOML))))
			return err
		},
		ValidArgsFunction: a.completeCommand,
	}
	c.Flags().BoolVar(&asTOML, "toml", false, "print TOML instead of YAML")
	return c
}

// example returns a configuration file that has every setting as a comment.
func (i *invocation) example(asTOML bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, `# Settings for 'ringmaster %s'. Remove the # before a setting to change it.
# Flags and environment variables override this file. Relative paths start at
# the working directory.
`, strings.TrimPrefix(i.command.CommandPath(), i.app.program.Name()+" "))
	i.command.Flags().SortFlags = false
	i.command.Flags().VisitAll(func(f *pflag.Flag) {
		if isOnlyGiven(f) || f.Name == "config" || f.Hidden || f.Deprecated != "" {
			return
		}
		usage, _, _ := strings.Cut(f.Usage, " [RINGMASTER_")
		b.WriteString("\n")
		line := "#"
		for word := range strings.FieldsSeq(usage) {
			if len(line)+len(word) > lineWidth-2 {
				b.WriteString(line + "\n")
				line = "#"
			}
			line += " " + word
		}
		b.WriteString(line + "\n#" + f.Name)
		if value := exampleValue(f); asTOML {
			b.WriteString(" = " + value + "\n")
		} else {
			b.WriteString(": " + value + "\n")
		}
	})
	return b.String()
}

// exampleValue is the default of a flag in a form that both YAML and TOML accept.
func exampleValue(f *pflag.Flag) string {
	text := valueText(f.Value)
	if takesList(f.Value) {
		var items []string
		for item := range strings.SplitSeq(text, ",") {
			if item != "" {
				items = append(items, strconv.Quote(item))
			}
		}
		return "[" + strings.Join(items, ", ") + "]"
	}
	if _, err := strconv.ParseInt(text, 10, 64); err == nil || text == "true" || text == "false" {
		return text
	}
	return strconv.Quote(text)
}

// checkedFile is a configuration file with its mistakes.
type checkedFile struct {
	File     string               `json:"file"`
	Settings int                  `json:"settings"`
	Problems []configfile.Problem `json:"problems"`
}

func (a *app) configCheckCommand() *cobra.Command {
	var out output
	c := &cobra.Command{
		Use:     "check FILE",
		Short:   "Report the mistakes in a configuration file",
		Long:    "Reports every mistake with its line. Exits with 8 if there are any.",
		Example: "  ringmaster config check node.yaml",
		Args:    between(1, 1, "the name of a file"),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := out.check(); err != nil {
				return err
			}
			v, err := a.checkFile(args[0])
			if err != nil {
				return err
			}
			names := func() (keys []string) {
				for _, p := range v.Problems {
					keys = append(keys, p.Key)
				}
				return keys
			}
			if err := a.print(&out, v, func(p *page) { checkedText(p, v) }, names); err != nil || len(v.Problems) == 0 {
				return err
			}
			return exitf(ExitCheck, "%s has %s", v.File, quantity(len(v.Problems), "problem"))
		},
		ValidArgsFunction: cobra.FixedCompletions([]string{"yaml", "yml", "toml"}, cobra.ShellCompDirectiveFilterFileExt),
	}
	out.flags(c)
	return c
}

func checkedText(p *page, v *checkedFile) {
	for i := range v.Problems {
		p.linef("%s", problemLine(v.File, &v.Problems[i]))
	}
	if len(v.Problems) == 0 {
		p.linef("%s: %s, no problems", v.File, quantity(v.Settings, "setting"))
	}
}

// checkFile checks the names of all settings, each value by itself, and the node's settings
// together.
func (a *app) checkFile(name string) (*checkedFile, error) {
	settings, problems, err := readConfigFile(name)
	if err != nil {
		return nil, err
	}
	v := &checkedFile{File: name, Settings: len(settings), Problems: append([]configfile.Problem{}, problems...)}
	known := a.configurable()
	var valid []configfile.Setting
	for _, s := range settings {
		problem := known.check(s.Key)
		if problem == "" && !isEmpty(&s) {
			problem = a.checkSetting(&s)
		}
		if problem != "" {
			v.Problems = append(v.Problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: problem})
			continue
		}
		valid = append(valid, s)
	}
	for range settings {
		at, err := a.checkTogether(valid)
		if err == nil {
			break
		}
		v.Problems = append(v.Problems, configfile.Problem{
			Line: valid[at].Line, Key: valid[at].Key, Text: strings.TrimPrefix(err.Error(), cluster.ErrConfig.Error()+": "),
		})
		valid = slices.Delete(valid, at, at+1)
	}
	slices.SortStableFunc(v.Problems, func(a, b configfile.Problem) int { return a.Line - b.Line })
	return v, nil
}

// checkSetting sets the flag of a setting, that of 'node' if it has one. It uses its own
// flags, because the setting must not affect this command.
func (a *app) checkSetting(s *configfile.Setting) string {
	other := &app{behaviors: a.behaviors, streams: a.streams, getenv: a.getenv, program: a.program}
	var found *pflag.Flag
	everyCommand(other.root(), func(c *cobra.Command) {
		for _, flags := range []*pflag.FlagSet{c.LocalNonPersistentFlags(), c.PersistentFlags()} {
			if f := flags.Lookup(s.Key); f != nil && !isOnlyGiven(f) && (found == nil || c.Name() == "node") {
				found = f
			}
		}
	})
	if err := setFromFile(found, s, func(_, value string) error { return found.Value.Set(value) }); err != nil {
		return err.Error()
	}
	return ""
}

// checkTogether checks the settings of a node. It returns the first error, and the index of
// the setting that the error names.
func (a *app) checkTogether(settings []configfile.Setting) (at int, err error) {
	other := &app{behaviors: a.behaviors, streams: a.streams, getenv: a.getenv, program: a.program}
	c, _, err := other.root().Find([]string{"node"})
	if err != nil {
		return 0, err
	}
	for _, s := range settings {
		f := c.Flags().Lookup(s.Key)
		if f == nil || isEmpty(&s) {
			continue
		}
		if err := setFromFile(f, &s, c.Flags().Set); err != nil {
			return 0, err
		}
	}
	err = other.nodeConfig.validate()
	if err == nil {
		return 0, nil
	}
	for _, found := range flagInText.FindAllStringSubmatch(err.Error(), -1) {
		at := slices.IndexFunc(settings, func(s configfile.Setting) bool { return s.Key == found[1] })
		if at >= 0 {
			return at, err
		}
	}
	return 0, nil // it concerns settings that are not in the file
}
