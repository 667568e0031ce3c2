package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/configfile"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
)

// FromFile sets the flags of c that have no source yet, and records theirs. It ignores settings
// of other commands, so that one file serves a node and the commands that manage it.
func FromFile(c *cobra.Command, file string, from SettingSources) error {
	flags := c.Flags()
	settings, problems, err := readConfigFile(file)
	if err != nil {
		return err
	}
	known := configurable(c.Root())
	for _, s := range settings {
		f := flags.Lookup(s.Key)
		if problem := known.check(s.Key); problem != "" {
			problems = append(problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: problem})
			continue
		}
		if f == nil || IsOnlyGiven(f) || from[s.Key] != "" || (isEmpty(&s) && !liftsLimit(c, f, &s)) {
			continue
		}
		if isEmpty(&s) {
			problems = append(problems, configfile.Problem{
				Line: s.Line, Key: s.Key, Text: s.Key + " has no value; give it one, or remove the setting for no limit",
			})
			continue
		}
		if err := setFromFile(f, &s, flags.Set); err != nil {
			problems = append(problems, configfile.Problem{Line: s.Line, Key: s.Key, Text: err.Error()})
		}
		from[s.Key] = fmt.Sprintf("%s:%d", file, s.Line)
	}
	slices.SortStableFunc(problems, func(a, b configfile.Problem) int { return a.Line - b.Line })
	var errs []error
	for _, p := range problems {
		errs = append(errs, errors.New(ProblemLine(file, &p)))
	}
	return errors.Join(errs...)
}

// ProblemLine writes a problem as compilers do, so that editors find its place.
func ProblemLine(file string, p *configfile.Problem) string {
	if p.Line == 0 {
		return file + ": " + p.Text
	}
	return fmt.Sprintf("%s:%d: %s", file, p.Line, p.Text)
}

func readConfigFile(name string) ([]configfile.Setting, []configfile.Problem, error) {
	text, err := files.ReadText(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, exit.Errorf(exit.Usage, "configuration file: %w; create it with 'ringmaster config example'", err)
	}
	if err != nil {
		return nil, nil, exit.Errorf(exit.Usage, "configuration file: %w", err)
	}
	settings, problems, err := configfile.Parse(name, text)
	if err != nil {
		return nil, nil, exit.Errorf(exit.Usage, "configuration file %s: %w", name, err)
	}
	return settings, problems, nil
}

// isEmpty reports whether a setting has no value, and so leaves the default.
func isEmpty(s *configfile.Setting) bool { return len(s.Values) == 0 || (!s.List && s.Values[0] == "") }

// liftsLimit reports whether an empty setting would give a token all kinds, all methods or an endless life.
func liftsLimit(c *cobra.Command, f *pflag.Flag, s *configfile.Setting) bool {
	return strings.HasSuffix(c.CommandPath(), " access token") &&
		(f.Name == "kind" || f.Name == "method" || (f.Name == "expires" && len(s.Values) == 0))
}

// setFromFile sets a flag to a setting of a file.
func setFromFile(f *pflag.Flag, s *configfile.Setting, set func(name, value string) error) error {
	if s.List && !TakesList(f.Value) {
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

// configurableFlags are the flags of all commands that a configuration file may set. The
// value is false for flags that must be on the command line.
type configurableFlags map[string]bool

func configurable(root *cobra.Command) configurableFlags {
	names := configurableFlags{}
	EveryCommand(root, func(c *cobra.Command) {
		visit := func(f *pflag.Flag) { names[f.Name] = names[f.Name] || !IsOnlyGiven(f) }
		c.LocalNonPersistentFlags().VisitAll(visit)
		c.PersistentFlags().VisitAll(visit)
	})
	names["config"], names["help"] = false, false
	return names
}

// check returns what is wrong with the name of a setting; empty if it is valid.
func (flags configurableFlags) check(key string) string {
	may, known := flags[key]
	switch {
	case may:
		return ""
	case known:
		return fmt.Sprintf("%s cannot be set in a file, only on the command line", key)
	}
	var all []string
	for name, may := range flags {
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

// lettersOf normalizes names that differ only in case and separators, such as dataDir, DATA_DIR
// and data-dir.
func lettersOf(name string) string {
	return strings.ToLower(strings.NewReplacer("-", "", "_", "", " ", "", ".", "").Replace(name))
}
