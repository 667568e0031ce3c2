package cmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/configfile"
	"github.com/ringmaster/ringmaster/internal/files"
)

// sources maps the names of flags to where their values come from: sourceFlag, the name of
// an environment variable, or FILE:LINE. A flag with its default has none.
type sources map[string]string

const sourceFlag = "flag"

// configure sets the flags that are not on the command line, from the environment and then
// from the configuration file.
func (a *app) configure(flags *pflag.FlagSet) (sources, error) {
	from := sources{}
	var errs []error
	flags.VisitAll(func(f *pflag.Flag) {
		name := environmentName(f.Name)
		value, set := a.getenv(name)
		value = strings.TrimSpace(value) // a file of variables may end its lines with CR LF
		switch {
		case f.Changed:
			from[f.Name] = sourceFlag
		case !set || value == "" || isOnlyGiven(f):
		default:
			if err := flags.Set(f.Name, value); err != nil && isSecret(f) {
				errs = append(errs, fmt.Errorf("%s (--%s) has an invalid value", name, f.Name))
			} else if err != nil {
				errs = append(errs, fmt.Errorf("%s=%q (--%s): %w", name, value, f.Name, causeOf(err)))
			}
			from[f.Name] = name
		}
	})
	if a.configFile != "" {
		errs = append(errs, a.configureFromFile(flags, from)...)
	}
	return from, errors.Join(errs...)
}

// configureFromFile applies the configuration file. It ignores settings of other commands,
// so that one file serves a node and the commands that manage it.
func (a *app) configureFromFile(flags *pflag.FlagSet, from sources) []error {
	settings, problems, err := readConfigFile(a.configFile)
	if err != nil {
		return []error{err}
	}
	known := a.configurable()
	for _, s := range settings {
		f := flags.Lookup(s.Key)
		if problem := known.check(s.Key); problem != "" {
			problems = append(problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: problem})
			continue
		}
		if f == nil || isOnlyGiven(f) || from[s.Key] != "" || isEmpty(&s) {
			continue
		}
		if err := setFromFile(f, &s, flags.Set); err != nil {
			problems = append(problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: err.Error()})
		}
		from[s.Key] = fmt.Sprintf("%s:%d", a.configFile, s.Line)
	}
	slices.SortStableFunc(problems, func(a, b configfile.Problem) int { return a.Line - b.Line })
	var errs []error
	for _, p := range problems {
		errs = append(errs, errors.New(problemLine(a.configFile, &p)))
	}
	return errs
}

// problemLine writes a problem as compilers do, so that editors find its place.
func problemLine(file string, p *configfile.Problem) string {
	if p.Line == 0 {
		return file + ": " + p.Text
	}
	return fmt.Sprintf("%s:%d: %s", file, p.Line, p.Text)
}

func readConfigFile(name string) ([]configfile.Setting, []configfile.Problem, error) {
	text, err := files.ReadText(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, exitf(ExitUsage, "configuration file: %w; create it with 'ringmaster config example'", err)
	}
	if err != nil {
		return nil, nil, exitf(ExitUsage, "configuration file: %w", err)
	}
	settings, problems, err := configfile.Parse(name, text)
	if err != nil {
		return nil, nil, exitf(ExitUsage, "configuration file %s: %w", name, err)
	}
	return settings, problems, nil
}

// isEmpty reports whether a setting has no value, and so leaves the default.
func isEmpty(s *configfile.Setting) bool { return len(s.Values) == 0 || !s.List && s.Values[0] == "" }

// setFromFile sets a flag to a setting of a file.
func setFromFile(f *pflag.Flag, s *configfile.Setting, set func(name, value string) error) error {
	if s.List && !takesList(f.Value) {
		return fmt.Errorf("%s takes one value, not a list", s.Key)
	}
	for _, value := range s.Values {
		if err := set(f.Name, value); err != nil {
			if isSecret(f) {
				return fmt.Errorf("invalid value for %s", s.Key) // pflag repeats the value
			}
			return fmt.Errorf("%s: %q: %w", s.Key, value, causeOf(err))
		}
	}
	return nil
}

// causeOf removes the text of pflag, which names a flag that nobody typed.
func causeOf(err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		return invalid.Unwrap()
	}
	return err
}

// takesList reports whether a flag collects repeated values.
func takesList(v pflag.Value) bool {
	if lenient, ok := v.(lenientValue); ok {
		v = lenient.Value
	}
	switch v.(type) {
	case *addressList, pflag.SliceValue:
		return true
	}
	return false
}

// isSecret reports whether a flag's value must not be shown.
func isSecret(f *pflag.Flag) bool {
	if f.Name == "idempotency-key" {
		return false
	}
	return slices.ContainsFunc([]string{"key", "token", "secret", "password", "headers"}, func(end string) bool {
		return f.Name == end || strings.HasSuffix(f.Name, "-"+end)
	})
}

// configurableFlags are the flags of all commands that a configuration file may set. The
// value is false for flags that must be on the command line.
type configurableFlags map[string]bool

func (a *app) configurable() configurableFlags {
	names := configurableFlags{}
	everyCommand(a.top, func(c *cobra.Command) {
		visit := func(f *pflag.Flag) { names[f.Name] = names[f.Name] || !isOnlyGiven(f) }
		c.LocalNonPersistentFlags().VisitAll(visit)
		c.PersistentFlags().VisitAll(visit)
	})
	names["config"], names["help"] = false, false
	return names
}

// check returns what is wrong with the name of a setting; empty if it is valid.
func (names configurableFlags) check(key string) string {
	may, known := names[key]
	switch {
	case may:
		return ""
	case known:
		return fmt.Sprintf("%s cannot be set in a file, only on the command line", key)
	}
	var all []string
	for name, may := range names {
		if !may {
			continue
		}
		if lettersOf(name) == strings.TrimPrefix(lettersOf(key), "ringmaster") {
			return fmt.Sprintf("%q is written %s", key, name)
		}
		all = append(all, name)
	}
	slices.Sort(all)
	if near := actors.Nearest(key, all); near != "" {
		return fmt.Sprintf("unknown setting %q. Did you mean %s?", key, near)
	}
	return fmt.Sprintf("unknown setting %q; list all with 'ringmaster config example'", key)
}

// warnOfVariables names the variables that resemble that of a flag, but set none. They
// are no errors: Kubernetes derives variables with the same prefix from the names of services.
func (a *app) warnOfVariables(flags *pflag.FlagSet) {
	known := a.configurable()
	var names []string
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	for _, entry := range os.Environ() {
		variable, _, _ := strings.Cut(entry, "=")
		rest, ours := strings.CutPrefix(strings.ToLower(variable), "ringmaster_")
		name := strings.ReplaceAll(rest, "_", "-")
		if _, exists := known[name]; !ours || exists && variable == environmentName(name) || serviceVariable.MatchString(variable) {
			continue
		}
		if near := actors.Nearest(name, names); near != "" {
			a.say("warning: the variable %q is ignored. Did you mean %s?", variable, environmentName(near))
		}
	}
}

var serviceVariable = regexp.MustCompile(`_(PORT|SERVICE)(_|$)`)

// lettersOf is what names have in common that differ only in case and separators, such as
// dataDir, DATA_DIR and data-dir.
func lettersOf(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "", ".", "").Replace(name))
}

var flagInText = regexp.MustCompile(`--([a-z][a-z-]*[a-z])`)

// origins lists where the values of the flags in an error message come from, unless they are
// on the command line.
func (a *app) origins(message string) string {
	var text strings.Builder
	var done []string
	for _, found := range flagInText.FindAllStringSubmatch(message, -1) {
		name := found[1]
		source := a.sources[name]
		if source == "" || source == sourceFlag || slices.Contains(done, name) || strings.Contains(message, source) {
			continue
		}
		done = append(done, name)
		fmt.Fprintf(&text, "\n  --%s is set by %s", name, source)
	}
	return text.String()
}

// valuesOf returns the values of all flags.
func valuesOf(flags *pflag.FlagSet) map[string]string {
	values := map[string]string{}
	flags.VisitAll(func(f *pflag.Flag) { values[f.Name] = valueText(f.Value) })
	return values
}

// reloadSettings reads the configuration file again. The log level changes immediately; the
// other changed settings need a restart.
func (a *app) reloadSettings(n *nodeConfig) (changed string, err error) {
	i, err := a.inspect(a.args)
	if err != nil {
		return "", err
	}
	var restart []string
	for name, value := range valuesOf(i.command.Flags()) {
		if value != n.values[name] && name != "log-level" {
			restart = append(restart, name)
		}
	}
	if len(restart) > 0 {
		slices.Sort(restart)
		n.Logger.Warn("changed settings need a restart of the node", "settings", strings.Join(restart, ","))
	}
	text := valueText(i.command.Flags().Lookup("log-level").Value)
	if text == n.values["log-level"] {
		return "", nil
	}
	level, err := levelOf(text)
	if err != nil {
		return "", err
	}
	n.log.current.Set(level)
	n.values["log-level"] = text
	return "the log level is " + text, nil
}
