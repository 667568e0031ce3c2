package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A FlagGroup declares flags of a command that the help lists under one heading. Groups and their flags appear in the
// order of their declaration.
type FlagGroup struct {
	Command *cobra.Command
	Title   string
}

// Add binds a flag to field, which is a pointer or a [pflag.Value]. The field's current value is the default. The flag's
// environment variable and its key in configuration files follow from name.
func (g FlagGroup) Add(name string, field any, usage string, options ...FlagOption) {
	f := g.Command.Flags()
	switch field := field.(type) {
	case pflag.Value:
		f.Var(field, name, usage)
	case *string:
		f.StringVar(field, name, *field, usage)
	case *[]string:
		f.StringSliceVar(field, name, *field, usage)
	case *bool:
		f.BoolVar(field, name, *field, usage)
	case *int:
		f.IntVar(field, name, *field, usage)
	case *int64:
		f.Int64Var(field, name, *field, usage)
	case *uint32:
		f.Uint32Var(field, name, *field, usage)
	case *float64:
		f.Float64Var(field, name, *field, usage)
	case *time.Duration:
		f.DurationVar(field, name, *field, usage)
	default:
		panic(fmt.Sprintf("--%s: no type of flag for a %T", name, field))
	}
	annotate(f, name, groupKey, g.Title)
	for _, apply := range options {
		apply(f, name)
	}
}

// Default sets a field to the default of its flag, and returns the field for [FlagGroup.Add].
func Default[T any](field *T, value T) *T {
	*field = value
	return field
}

// A FlagOption changes how a declared flag is read or shown.
type FlagOption func(f *pflag.FlagSet, name string)

// Keys of the annotations of flags.
const (
	groupKey         = "ringmaster_group"
	choicesKey       = "ringmaster_choices"
	mayBeNegativeKey = "ringmaster_may_be_negative"
	nameKey          = "ringmaster_name"
	nonZeroKey       = "ringmaster_non_zero"
	onlyGivenKey     = "ringmaster_only_given"
	pathKey          = "ringmaster_path"
	zeroIsDefaultKey = "ringmaster_zero_is_default"
)

// MayBeNegative allows negative values of a duration flag.
func MayBeNegative(f *pflag.FlagSet, name string) { annotate(f, name, mayBeNegativeKey) }

// NonZero rejects 0, for a field in which 0 would select the default. A user who writes 0 means none.
func NonZero(f *pflag.FlagSet, name string) { annotate(f, name, nonZeroKey) }

// ZeroIsDefault takes the place of [NonZero] if a release has accepted 0; see [WarnOfZeros].
func ZeroIsDefault(f *pflag.FlagSet, name string) { annotate(f, name, zeroIsDefaultKey) }

// TakesName removes quotes around the value, and rejects comments and unexpanded variables in it. Other text, such as
// a key or a request, stays as it is.
func TakesName(f *pflag.FlagSet, name string) { annotate(f, name, nameKey) }

// TakesPath is like [TakesName], and also expands ~. Flags that end with -dir or -file don't need this option.
func TakesPath(f *pflag.FlagSet, name string) { annotate(f, name, pathKey) }

// Choices is like [TakesName], and offers the values for completion.
func Choices(values ...string) FlagOption {
	return func(f *pflag.FlagSet, name string) {
		TakesName(f, name)
		OfferValues(f, name, values)
	}
}

// Hidden omits a flag from the help, the reference and example files.
func Hidden(f *pflag.FlagSet, name string) { f.Lookup(name).Hidden = true }

// OnlyGiven disables the environment variable of a flag. A destructive command must not
// pick its cluster from a variable that was set for harmless ones.
func OnlyGiven(f *pflag.FlagSet, name string) { annotate(f, name, onlyGivenKey) }

// DisableVariables applies [OnlyGiven] to flags that change what a command does. RINGMASTER_FORCE may be
// set for another command.
func DisableVariables(f *pflag.FlagSet, names ...string) {
	for _, name := range names {
		OnlyGiven(f, name)
	}
}

// IsOnlyGiven reports whether a flag can be set only on the command line.
func IsOnlyGiven(f *pflag.Flag) bool { return annotated(f, onlyGivenKey) || f.Name == "help" }

// GroupOf returns the title of a flag's [FlagGroup]; empty if the flag has none.
func GroupOf(f *pflag.Flag) string {
	if !annotated(f, groupKey) {
		return ""
	}
	return f.Annotations[groupKey][0]
}

func annotate(f *pflag.FlagSet, name, key string, values ...string) {
	if err := f.SetAnnotation(name, key, values); err != nil {
		panic(err) // the flag is not declared
	}
}

func annotated(f *pflag.Flag, key string) bool {
	_, has := f.Annotations[key]
	return has
}
