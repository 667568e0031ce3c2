package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// lenientValue is a flag that accepts more notations than pflag.
type lenientValue struct {
	pflag.Value
	set func(v pflag.Value, text string) error
}

func (v lenientValue) Set(text string) error { return v.set(v.Value, text) }

// MakeLenient makes the flags of a command read values as people write them.
func MakeLenient(c *cobra.Command) {
	lenient := func(f *pflag.Flag) {
		var set func(v pflag.Value, text string) error
		switch kind := f.Value.Type(); {
		case kind == "duration":
			negative := annotated(f, mayBeNegativeKey)
			set = func(v pflag.Value, text string) error { return setDuration(v, unquote(text), negative) }
			f.DefValue = term.ShortDuration(f.DefValue)
		case kind == "bool":
			set = setBool
		case slices.Contains([]string{"int", "int32", "int64", "uint", "uint32", "uint64"}, kind):
			set = setInteger
		case kind == "float64":
			set = setFraction
		case kind == "size" && annotated(f, nonZeroKey):
			set = pflag.Value.Set
		case kind == "stringSlice" && isPath(f):
			set = setPaths
		case kind == "stringSlice":
			set = setList
		case isPath(f):
			set = setPath
		case annotated(f, nameKey):
			set = setName
		default:
			return
		}
		if f.DefValue == "[]" {
			f.DefValue = ""
		}
		f.Value = lenientValue{f.Value, rejectZero(f, set)}
	}
	c.LocalNonPersistentFlags().VisitAll(lenient)
	c.PersistentFlags().VisitAll(lenient)
}

// setDuration accepts the durations of the HTTP API, and negative ones if allowed.
func setDuration(v pflag.Value, text string, negative bool) error {
	rest, below := strings.CutPrefix(strings.TrimSpace(text), "-")
	below = below && negative
	if !below {
		rest = text
	}
	d, err := apitypes.ParseDuration(rest)
	if err != nil {
		return err
	}
	if below {
		d = -d
	}
	return v.Set(d.String())
}

// setBool also accepts the words of YAML files and service managers.
func setBool(v pflag.Value, text string) error {
	text = strings.ToLower(unquote(text))
	switch text {
	case "yes", "on":
		text = "true"
	case "no", "off":
		text = "false"
	}
	if v.Set(text) != nil {
		return errors.New("use true or false")
	}
	return nil
}

// setList removes spaces around items, and empty items. Lines are items, too: pflag would read
// only the first.
func setList(v pflag.Value, text string) error {
	text = strings.NewReplacer("\r\n", ",", "\n", ",").Replace(text)
	if err := v.Set(text); err != nil {
		return err
	}
	list, ok := v.(pflag.SliceValue)
	if !ok {
		return nil
	}
	items := list.GetSlice()
	for i := range items {
		items[i] = unquote(items[i])
	}
	return list.Replace(slices.DeleteFunc(items, func(item string) bool { return item == "" }))
}

// TakesList reports whether a flag collects repeated values.
func TakesList(v pflag.Value) bool {
	if lenient, ok := v.(lenientValue); ok {
		v = lenient.Value
	}
	switch v.(type) {
	case *addressList, pflag.SliceValue:
		return true
	}
	return false
}

// FlagText writes a value as it may be given to its flag.
func FlagText(v pflag.Value) string {
	if lenient, ok := v.(lenientValue); ok {
		v = lenient.Value
	}
	if list, ok := v.(pflag.SliceValue); ok {
		return strings.Join(list.GetSlice(), ",")
	}
	if v.Type() == "duration" {
		return term.ShortDuration(v.String())
	}
	return v.String()
}
