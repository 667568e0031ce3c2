package cli

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

var leadingZeros = regexp.MustCompile(`^([-+]?)0[0_]*([0-9])`)

// decimal removes the leading zeros of a number, which strconv would read as octal.
func decimal(text string) string { return leadingZeros.ReplaceAllString(unquote(text), "$1$2") }

func setInteger(v pflag.Value, text string) error {
	text = strings.TrimPrefix(decimal(text), "+")
	text = strings.TrimSuffix(text, ".0") // tools that write JSON add it; 1.000 may mean a thousand
	if v.Set(text) == nil {
		return nil
	}
	// The errors of pflag don't tell the two cases apart.
	if _, err := strconv.ParseInt(text, 0, 64); !errors.Is(err, strconv.ErrSyntax) {
		return errors.New("out of range")
	}
	return errors.New("not a whole number")
}

// setFraction also accepts a percentage.
func setFraction(v pflag.Value, text string) error {
	text, percent := strings.CutSuffix(unquote(text), "%")
	if percent {
		text = strings.TrimSpace(text) + "e-2"
	}
	if n, err := strconv.ParseFloat(text, 64); err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		return errors.New("not a number; examples: 0.25, 25%")
	}
	return v.Set(text)
}

// WarnOfZeros reports the flags with [ZeroIsDefault] that are set to 0.
func WarnOfZeros(t *term.Terminal, flags *pflag.FlagSet) {
	flags.VisitAll(func(f *pflag.Flag) {
		if annotated(f, zeroIsDefaultKey) && term.ShortDuration(f.Value.String()) == "0" {
			t.Say("--%s 0 does not turn it off: the node uses the default, %s", f.Name, f.DefValue)
		}
	})
}

// rejectZero wraps the function that sets a flag, if the flag is [NonZero].
func rejectZero(f *pflag.Flag, set func(pflag.Value, string) error) func(pflag.Value, string) error {
	if !annotated(f, nonZeroKey) {
		return set
	}
	return func(v pflag.Value, text string) error {
		err := set(v, text)
		if err == nil && term.ShortDuration(v.String()) == "0" {
			return fmt.Errorf("it must be above 0; the default is %s", f.DefValue)
		}
		return err
	}
}
