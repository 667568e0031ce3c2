package cli

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/ringmaster/ringmaster/cluster/hostport"
)

// AddressesFlag returns a flag for node addresses. Repeated flags add up. If an address begins
// with https://, it sets https, which may be nil.
func AddressesFlag(to *[]string, https *bool) pflag.Value { return &addressList{to: to, https: https} }

type addressList struct {
	to    *[]string
	given bool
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

// ListenFlag returns a flag for an address to listen on. It rejects only what the node
// would mistake for a host name; the node validates the rest.
func ListenFlag(to *string) pflag.Value { return listenAddress{to} }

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
	if port, wildcard := strings.CutPrefix(text, "*:"); wildcard {
		return fmt.Errorf("* is not a host; write :%s to listen on all addresses", port)
	}
	*l.to = text
	return checkExpanded(text)
}

// SizeFlag returns a flag for a size, stored in bytes. unit is the size in bytes of a number without a unit. Values are
// rounded up to whole units, and shown in units.
func SizeFlag(to *int, unit int) pflag.Value { return byteSize{to, unit} }

type byteSize struct {
	to   *int
	unit int
}

func (s byteSize) String() string {
	if s.to == nil {
		return ""
	}
	return strconv.Itoa(*s.to / s.unit)
}

func (s byteSize) Type() string { return "size" }

var sizePattern = regexp.MustCompile(`^([0-9][0-9_]*(?:\.[0-9]+)?)\s*(?:b|([kmgt])(i?)b?)$`)

// Set rounds up to whole units.
func (s byteSize) Set(text string) error {
	text = decimal(text)
	if n, err := strconv.ParseInt(text, 0, 64); err == nil && n >= 0 && n <= math.MaxInt64/2/int64(s.unit) {
		*s.to = int(n) * s.unit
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
	n = math.Ceil(n / float64(s.unit))
	if n*float64(s.unit) > math.MaxInt64/2 {
		return errors.New("size is too large")
	}
	*s.to = int(n) * s.unit
	return nil
}

// RateFlag returns a flag for bytes per second. The default unit is MiB.
func RateFlag(to *int) pflag.Value { return byteRate{to} }

type byteRate struct{ to *int }

func (r byteRate) String() string {
	if r.to == nil {
		return ""
	}
	return strconv.FormatFloat(float64(*r.to)/(1<<20), 'f', -1, 64)
}

func (r byteRate) Type() string { return "size" }

func (r byteRate) Set(text string) error {
	text = strings.TrimSuffix(unquote(text), "/s")
	if n, err := strconv.ParseInt(decimal(text), 0, 64); err == nil {
		text = strconv.FormatInt(n, 10)
	}
	if strings.Trim(text, "0123456789.") == "" {
		text += "MiB"
	}
	return byteSize{r.to, 1}.Set(text)
}
