package workflow

import (
	"fmt"
	"runtime"
	"strings"
)

// framesMax limits the calls in the stack of a panic.
const framesMax = 64

// panicStack returns the calls from the panic in progress up to the workflow's function. The run stores
// the stack, so it contains nothing that differs between two executions of a turn: no goroutine, no
// arguments, and none of the engine's calls.
func panicStack() string {
	callers := make([]uintptr, framesMax)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	self, more := frames.Next()
	entry := strings.TrimSuffix(self.Function, "panicStack") + "execute"
	var calls []string
	for panicking := false; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if f.Function == entry {
			calls = calls[:max(len(calls)-1, 0)] // the closure of untyped
			break
		}
		if panicking && !strings.HasPrefix(f.Function, "runtime.") && !strings.HasPrefix(f.Function, "internal/runtime/") {
			calls = append(calls, fmt.Sprintf("%s\n\t%s:%d\n", f.Function, f.File, f.Line))
		}
		panicking = panicking || f.Function == "runtime.gopanic"
	}
	return strings.Join(calls, "")
}
