package record

import (
	"cmp"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Guarantees that a handler violates by the way in which it fails.
const (
	NoRuntimeErrors      = "handlers have no runtime errors"
	TextStaysValid       = "text stays valid UTF-8"
	QueriesChangeNothing = "queries change nothing"
	EffectsAreValid      = "turns have valid effects"
)

// Failure is the end of a handler's run that has neither a reply nor a rejection.
type Failure struct {
	// Code is that of the caller's error, and Text its message.
	Code     actors.Code
	Text     string
	Panicked bool
	// Guarantee is set if the failure is a bug of the program. Mistake then describes it.
	Guarantee, Mistake string
}

// RunsAgain reports whether a run is no outcome, because the engine repeats it: it has yielded, or it waits for answers.
func RunsAgain(x *actors.Execution) bool {
	return protocol.Unanswered(x.Err) != nil || errors.Is(x.Err, protocol.ErrYielded)
}

// FailureOf returns how a run has failed; nil if it has not, or if it [RunsAgain]. Simulations and chaos runs both judge
// by it. Call it on the handler's goroutine, whose stack shows where a panic came from.
func FailureOf(x *actors.Execution) *Failure {
	if x.Panic == nil && (x.Err == nil || RunsAgain(x)) {
		return nil
	}
	f := &Failure{Code: actors.CodeFailed, Panicked: x.Panic != nil}
	if f.Panicked {
		f.Text = fmt.Sprintf("panic at %s: %v", PanicSite(), x.Panic)
	} else {
		reply := actors.ToReply(x.Err)
		f.Code = reply.GetCode()
		f.Text = cmp.Or(reply.GetMessage(), "an error")
	}
	if !isOutOfOrder(x.Input.Atomic) {
		f.Guarantee, f.Mistake = mistakeOf(x, f)
	}
	return f
}

// isOutOfOrder reports whether a transaction runs its sends in another order than its handlers made them. After a failure, it
// starts again in their order, in which an earlier actor may reject the request first.
func isOutOfOrder(send *messages.AtomicSend) bool {
	return send.GetOvertakes() || slices.ContainsFunc(send.GetRest(), (*messages.Send).GetOvertakes)
}

func mistakeOf(x *actors.Execution, f *Failure) (guarantee, text string) {
	m := x.Input.Method
	_, misused := errors.AsType[protocol.MisuseError](x.Err)
	switch {
	case f.Panicked && IsAccident(x.Panic):
		return NoRuntimeErrors, fmt.Sprintf("panics at %s: %v", PanicSite(), x.Panic) // the report adds the request
	case MadeInvalidText(x):
		return TextStaysValid, f.Text + ". Cut text between characters, and keep binary data in bytes fields"
	case errors.Is(x.Err, protocol.ErrQueryChangedState):
		return QueriesChangeNothing, fmt.Sprintf("%s of %s changes the state; make it a command, or change a copy", m.Name, x.Actor)
	case misused:
		return EffectsAreValid, f.Text
	case f.Code == actors.CodeInvalid && errors.Unwrap(x.Err) == nil: // with a cause, the request did not decode
		return EffectsAreValid, f.Text + InvalidAdvice
	}
	return "", ""
}

// InvalidAdvice follows the error of a turn that a node refuses as invalid.
const InvalidAdvice = ". Fix the handler, or return actors.Reject if the request is at fault"

// PanicSite returns the file and line of the panic that the calling goroutine is handling. For a panic in the
// standard library, it returns those of the caller.
func PanicSite() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	library := "" // the directory of the standard library; -trimpath removes it
	for panicking := false; ; {
		f, more := frames.Next()
		inRuntime := strings.HasPrefix(f.Function, "runtime.") // some of it is generated, and has no file
		if !more || (panicking && !inRuntime && !inLibrary(f.File, library, modules())) {
			return fmt.Sprintf("%s:%d", f.File, f.Line)
		}
		if f.Function == "runtime.gopanic" {
			panicking = true
			library = strings.TrimSuffix(f.File, "runtime/panic.go")
		}
	}
}

// inLibrary reports whether a file is in the standard library. Without the library's directory, files start with their
// import paths. Those of the library have no domain, but a module such as "shop" has none either.
func inLibrary(file, directory string, modules []*debug.Module) bool {
	if directory != "" {
		return strings.HasPrefix(file, directory)
	}
	first, _, _ := strings.Cut(file, "/")
	inModule := slices.ContainsFunc(modules, func(m *debug.Module) bool { return strings.HasPrefix(file, m.Path+"/") })
	return !strings.Contains(first, ".") && !strings.Contains(file, "@") && !inModule
}

var modules = sync.OnceValue(func() []*debug.Module {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return nil
	}
	return append(info.Deps, &info.Main)
})
