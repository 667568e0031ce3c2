package gossip

import (
	"fmt"
	"testing"
	"time"
)

func TestDialErrorsAreLimited(t *testing.T) {
	s := &streams{ctx: t.Context(), dialErrors: map[string]error{}, intercept: func(string) (bool, time.Duration) { return true, 0 }}
	last := ""
	for i := range 2 * dialErrorsMax {
		last = fmt.Sprint("gone-", i)
		s.DialTimeout(last, 0) // the intercept fails it before any dial
	}
	if len(s.dialErrors) > dialErrorsMax || s.dialError(last) == nil {
		t.Errorf("%d errors are recorded, or the newest is missing", len(s.dialErrors))
	}
}
