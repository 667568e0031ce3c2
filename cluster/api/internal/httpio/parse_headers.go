package httpio

import (
	"context"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Timeouts are the limits of the timeouts that callers set.
type Timeouts struct {
	// Default applies to callers that set none. Longer ones than Max are shortened.
	Default, Max time.Duration
}

// OfHeader reads the caller's timeout from the headers of a request.
func (t Timeouts) OfHeader(h http.Header) (time.Duration, *Problem) {
	text := h.Get(apitypes.HeaderRequestTimeout)
	if text == "" {
		return min(t.Default, t.Max), nil
	}
	if d, ok := secondsOf(text); ok {
		return min(d, t.Max), nil
	}
	d, err := apitypes.ParseDuration(text)
	if err != nil || d == 0 {
		return 0, Invalid("%s: %.40q is not a positive duration; write \"1.5s\" or \"250ms\"", apitypes.HeaderRequestTimeout, text)
	}
	return min(d, t.Max), nil
}

// OfContext returns the timeout of an RPC.
func (t Timeouts) OfContext(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline), t.Max)
	}
	return t.Default
}

// Millis converts a timeout for a Call: it is at least 1 and at most Max.
func (t Timeouts) Millis(d time.Duration) uint32 {
	return uint32(min(max(d, time.Millisecond), t.Max).Milliseconds())
}

// staleMax is the highest accepted max-lag: a higher one is probably a mistake.
const staleMax = 24 * time.Hour

// ParseFreshness reads the header Read: "linearizable", or
// "stale; max-lag=500ms; min-index=17" where min-index is optional.
func ParseFreshness(h http.Header) (directory.Freshness, *Problem) {
	var read directory.Freshness
	text := h.Get(apitypes.HeaderRead)
	mode, rest, _ := strings.Cut(text, ";")
	mode = strings.TrimSpace(mode)
	switch {
	case text == "" || (mode == "linearizable" && rest == ""):
		return read, nil
	case mode != "stale":
		return read, Invalid("%s: %.60q is neither \"linearizable\" nor \"stale; max-lag=500ms\"", apitypes.HeaderRead, text)
	}
	for part := range strings.SplitSeq(rest, ";") {
		name, value, _ := strings.Cut(strings.TrimSpace(part), "=")
		var err error
		switch name {
		case "max-lag":
			var lag time.Duration
			lag, err = apitypes.ParseDuration(value)
			if err == nil && (lag <= 0 || lag > staleMax) {
				err = fmt.Errorf("it is not between 1ms and %v", staleMax)
			}
			read.MaxLagMillis = uint32(max(lag.Milliseconds(), 1))
		case "min-index":
			read.MinIndex, err = strconv.ParseUint(value, 10, 64)
		case "":
		default:
			err = fmt.Errorf("there is no %.40q; use max-lag or min-index", name)
		}
		if err != nil {
			return read, Invalid("%s: %.60q: %v", apitypes.HeaderRead, text, err)
		}
	}
	if read.MaxLagMillis == 0 {
		return read, Invalid("%s: max-lag is missing; write \"stale; max-lag=500ms\"", apitypes.HeaderRead)
	}
	return read, nil
}

// secondsOf parses a number of seconds, the format of HTTP headers.
func secondsOf(text string) (time.Duration, bool) {
	seconds, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(seconds > 0) || seconds > math.MaxInt64/float64(time.Second)/2 {
		return 0, false
	}
	return time.Duration(seconds * float64(time.Second)), true
}
