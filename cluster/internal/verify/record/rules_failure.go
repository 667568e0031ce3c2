package record

import (
	"errors"
	"fmt"
	"runtime"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// ChangedByQuery reports whether an execution is that of a query that changed its state.
func ChangedByQuery(x *actors.Execution) bool {
	return errors.Is(x.Err, protocol.ErrQueryChangedState)
}

// PanicSite returns the file and line of the panic that the calling goroutine is handling.
func PanicSite() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	for panicking := false; ; {
		f, more := frames.Next()
		inRuntime := strings.HasPrefix(f.Function, "runtime.") || strings.HasPrefix(f.Function, "internal/runtime/")
		if !more || (panicking && !inRuntime) {
			return fmt.Sprintf("%s:%d", f.File, f.Line)
		}
		panicking = panicking || f.Function == "runtime.gopanic"
	}
}
