package httpio

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// This file reads the parts of HTTP requests that many routes share: URL parameters, headers
// and bodies. It rejects what it does not understand, with a problem that says how to fix it.

// PageSizeDefault is the size of a page whose request sets no limit.
const PageSizeDefault = 100

// ParseQuery reads the parameters of a URL. It accepts only the given names, each once.
func ParseQuery(r *http.Request, names ...string) (url.Values, *Problem) {
	return ParseRepeatingQuery(r, "", names...)
}

// ParseRepeatingQuery is like ParseQuery, but one of the names may be given several times.
func ParseRepeatingQuery(r *http.Request, repeatable string, names ...string) (url.Values, *Problem) {
	values, p := DecodeQuery(r)
	if p != nil {
		return nil, p
	}
	for name, given := range values {
		switch {
		case !slices.Contains(names, name):
			text := fmt.Sprintf("there is no parameter %.40q; this path takes %s", name, cmp.Or(strings.Join(names, ", "), "none"))
			if near := actors.Nearest(name, names); near != "" {
				text += fmt.Sprintf(". Did you mean %q?", near)
			}
			return nil, Invalid("%s", text)
		case len(given) > 1 && name != repeatable:
			return nil, Invalid("the parameter %s is given %d times; give it once", name, len(given))
		case name != "from" && !utf8.ValidString(strings.Join(given, " ")): // only the key of a bucket's entry may be binary
			return nil, Invalid("the parameter %s is not valid UTF-8; percent-encode text as UTF-8, such as %%C3%%A9 for é", name)
		}
	}
	return values, nil
}

// DecodeQuery returns all parameters of a URL. Unlike URL.Query, it drops none that is malformed.
func DecodeQuery(r *http.Request) (url.Values, *Problem) {
	values, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, Invalid("invalid encoding of the URL parameters: %v", err)
	}
	return values, nil
}

// BoolParameter parses true or false. A parameter without a value is true. It returns otherwise if the parameter is missing.
func BoolParameter(values url.Values, name string, otherwise bool) (bool, *Problem) {
	if !values.Has(name) {
		return otherwise, nil
	}
	is, err := strconv.ParseBool(cmp.Or(values.Get(name), "true"))
	if err != nil {
		return false, Invalid("%s=%.20q is neither true nor false", name, values.Get(name))
	}
	return is, nil
}

// TimeParameter parses an age such as "10m", or a time. It returns the zero time if the
// parameter is missing.
func TimeParameter(values url.Values, name string) (time.Time, *Problem) {
	text := values.Get(name)
	if text == "" {
		return time.Time{}, nil
	}
	if ago, err := apitypes.ParseDuration(text); err == nil {
		return time.Now().Add(-ago), nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return time.Time{}, Invalid("%s=%.40q is neither an age (10m) nor a time (2026-01-02T15:04:05Z)", name, text)
	}
	return at, nil
}

// DurationParameter parses a positive duration up to most. It returns otherwise if the
// parameter is missing.
func DurationParameter(values url.Values, name string, otherwise, most time.Duration) (time.Duration, *Problem) {
	text := values.Get(name)
	if text == "" {
		return otherwise, nil
	}
	d, err := apitypes.ParseDuration(text)
	if err != nil || d <= 0 || d > most {
		return 0, Invalid("%s=%.20q is not a duration of at most %v, such as 10s", name, text, most)
	}
	return d, nil
}
