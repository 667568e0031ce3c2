package crashfile

import (
	"io"
	"os"
	"regexp"
	"runtime/debug"
	"strings"
	"sync"
)

const (
	// labelKey is the key of the goroutine label that identifies work.
	labelKey = "ringmaster_work"
	// labelSetting makes Go print the labels of goroutines in its reports.
	labelSetting = "tracebacklabels=1"
	// reportBytes limits what is read of a report. The goroutine that failed comes first.
	reportBytes = 1 << 20
	// functionBytes limits the function's name in a cause.
	functionBytes = 80
)

// capture is the node whose file gets the report. A process has one crash output, so of several nodes in
// a process, the newest one gets it.
var capture struct {
	sync.Mutex
	by *Files
}

// createReport empties the report, which would otherwise explain the next crash too.
func (f *Files) createReport(captures bool) error {
	file, err := os.OpenFile(f.path(reportFile), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	if !captures {
		return nil
	}
	capture.Lock()
	defer capture.Unlock()
	capture.by = f
	if settings := os.Getenv("GODEBUG"); !strings.Contains(settings, "tracebacklabels=") {
		if err := os.Setenv("GODEBUG", strings.TrimPrefix(settings+","+labelSetting, ",")); err != nil {
			return err
		}
	}
	return debug.SetCrashOutput(file, debug.CrashOptions{})
}

func releaseReport(f *Files) {
	capture.Lock()
	defer capture.Unlock()
	if capture.by == f {
		capture.by = nil
		_ = debug.SetCrashOutput(nil, debug.CrashOptions{}) // it fails only for a file
	}
}

func readReport(name string) (cause, label string) {
	file, err := os.Open(name)
	if err != nil {
		return "", ""
	}
	defer file.Close()
	report, _ := io.ReadAll(io.LimitReader(file, reportBytes))
	return parseReport(string(report))
}

var (
	// goroutineLine starts a stack. Goroutine 0 is the stack of a thread, which has no labels.
	goroutineLine = regexp.MustCompile(`(?m)^goroutine [1-9]\d* .*\].*:$`)
	// Go 1.26 prints labels within the brackets. Go 1.27 prints them afterward, and quotes only text with special characters.
	labelValue = regexp.MustCompile(`\b` + labelKey + `"?: "([^"]*)"`)
	// fromOutside matches the signals with which operators and watchdogs end a process. An abort in C code
	// is the process's own failure.
	fromOutside = regexp.MustCompile(`^SIG(QUIT|ABRT)`)
)

// parseReport returns how the process failed, and the label of the goroutine that caused it. The cause has
// no panic value, which could have data of actors. It is empty if the process did not fail by itself.
func parseReport(report string) (cause, label string) {
	at := goroutineLine.FindStringIndex(report)
	if at == nil {
		return "", ""
	}
	head, header := report[:at[0]], report[at[0]:at[1]]
	if fromOutside.MatchString(head) && (strings.HasPrefix(head, "SIGQUIT") || !strings.Contains(head, "during cgo execution")) {
		return "", ""
	}
	// Go prints the message of a fatal error before it starts the report, so only the stack tells them apart.
	switch {
	case strings.HasPrefix(head, "panic"):
		cause = "panic"
	case strings.Contains(head, "runtime.newstack("):
		cause = "stack overflow"
	case strings.Contains(head, "runtime.(*mheap)."), strings.Contains(head, "runtime.(*mcache)."):
		return "out of memory", "" // any goroutine may have needed the last bytes
	default:
		cause = "fatal error"
	}
	if m := labelValue.FindStringSubmatch(header); m != nil {
		label = m[1]
	}
	stack, _, _ := strings.Cut(report[at[1]:], "\n\n")
	if function := firstFunction(stack); function != "" {
		cause += " in " + strings.ToValidUTF8(function[:min(len(function), functionBytes)], "")
	}
	return cause, label
}

// firstFunction returns the innermost function of a stack that is not Go's runtime.
func firstFunction(stack string) string {
	for line := range strings.Lines(stack) {
		end := strings.LastIndexByte(line, '(')
		if end <= 0 || line[0] == '\t' || strings.HasPrefix(line, "runtime.") || strings.HasPrefix(line, "internal/") ||
			strings.HasPrefix(line, "panic(") {
			continue
		}
		return line[strings.LastIndexByte(line[:end], '/')+1 : end]
	}
	return ""
}
