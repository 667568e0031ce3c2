package cmd

import (
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/hostport"
)

// addressList is a flag for node addresses. Repeated flags add up.
type addressList struct {
	to    *[]string
	given bool
	// https is set to true if an address begins with https://. It may be nil.
	https *bool
}

func (l *addressList) String() string {
	if l.to == nil {
		return ""
	}
	return strings.Join(*l.to, ",")
}

func (l *addressList) Type() string { return "host:port" }

func (l *addressList) Set(text string) error {
	if err := checkExpanded(text); err != nil {
		return err
	}
	list, err := hostport.List([]string{text}, true)
	if err != nil {
		return err
	}
	if l.https != nil && strings.Contains(strings.ToLower(text), "https://") {
		*l.https = true
	}
	if l.given {
		list = append(*l.to, list...)
	}
	*l.to, l.given = list, true
	return nil
}

// listenAddress is a flag for an address to listen on. The node validates it.
type listenAddress struct{ to *string }

func (l listenAddress) String() string {
	if l.to == nil {
		return ""
	}
	return *l.to
}

func (l listenAddress) Type() string { return "host:port" }

func (l listenAddress) Set(text string) error {
	text = strings.Trim(text, " \t\"'")
	if rest, isURL := strings.CutPrefix(text, "http://"); isURL {
		text = strings.TrimSuffix(rest, "/")
	}
	*l.to = text
	return checkExpanded(text)
}

// byteSize is a flag for a size, stored in units of so many bytes. A value may have its own
// unit.
type byteSize struct {
	to   *int
	unit int
}

func (s byteSize) String() string {
	if s.to == nil {
		return ""
	}
	return strconv.Itoa(*s.to)
}

func (s byteSize) Type() string { return "size" }

var sizePattern = regexp.MustCompile(`^([0-9][0-9_]*(?:\.[0-9]+)?)\s*(?:b|([kmgt])(?:(i?)b)?)$`)

// Set rounds up to whole units.
func (s byteSize) Set(text string) error {
	text = decimal(text)
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && n >= 0 && n <= math.MaxInt64/2/int64(s.unit) {
		*s.to = int(n)
		return nil
	}
	parts := sizePattern.FindStringSubmatch(strings.ToLower(text))
	if parts == nil {
		return errors.New("not a size; examples: 512KiB, 100MB, 1GiB")
	}
	n, err := strconv.ParseFloat(strings.ReplaceAll(parts[1], "_", ""), 64)
	if err != nil {
		return err
	}
	thousand := 1000.0
	if parts[3] != "" {
		thousand = 1024
	}
	if parts[2] != "" {
		n *= math.Pow(thousand, float64(strings.Index("kmgt", parts[2])+1))
	}
	if n = math.Ceil(n / float64(s.unit)); n*float64(s.unit) > math.MaxInt64/2 {
		return errors.New("size is too large")
	}
	*s.to = int(n)
	return nil
}

// lenientValue is a flag that accepts more notations than pflag.
type lenientValue struct {
	pflag.Value
	set func(v pflag.Value, text string) error
}

func (v lenientValue) Set(text string) error { return v.set(v.Value, text) }

// mayBeNegative allows negative values of a duration flag.
func mayBeNegative(f *pflag.FlagSet, name string) {
	f.Lookup(name).Annotations = map[string][]string{mayBeNegativeKey: nil}
}

const mayBeNegativeKey = "ringmaster_may_be_negative"

// lenientFlags makes the flags of a command read values as people write them.
func lenientFlags(c *cobra.Command) {
	lenient := func(f *pflag.Flag) {
		var set func(v pflag.Value, text string) error
		switch kind := f.Value.Type(); {
		case kind == "duration":
			_, negative := f.Annotations[mayBeNegativeKey]
			set = func(v pflag.Value, text string) error { return setDuration(v, unquote(text), negative) }
			f.DefValue = shortDuration(f.DefValue)
		case kind == "bool":
			set = setBool
		case slices.Contains([]string{"int", "int32", "int64", "uint", "uint32", "uint64"}, kind):
			set = setInteger
		case kind == "float64":
			set = setFraction
		case kind == "stringSlice" && isPath(f):
			set = setPaths
		case kind == "stringSlice":
			set = setList
		case isPath(f):
			set = setPath
		case isName(f):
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

// shortDuration writes 5m0s as 5m. Zero is "0", which pflag does not show as a default.
func shortDuration(text string) string {
	switch {
	case text == "0s":
		return "0"
	case strings.HasSuffix(text, "h0m0s"):
		return strings.TrimSuffix(text, "0m0s")
	case strings.HasSuffix(text, "m0s"):
		return strings.TrimSuffix(text, "0s")
	}
	return text
}

// setDuration accepts the durations of the HTTP API, and negative ones if allowed.
func setDuration(v pflag.Value, text string, negative bool) error {
	rest, below := strings.CutPrefix(strings.TrimSpace(text), "-")
	if below = below && negative; !below {
		rest = text
	}
	d, err := api.ParseDuration(rest)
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
	switch text = strings.ToLower(unquote(text)); text {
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
