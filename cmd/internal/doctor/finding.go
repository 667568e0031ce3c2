package doctor

import (
	"fmt"
	"slices"
	"strings"
)

// Finding is the result of one check.
type Finding struct {
	Check string `json:"check"`
	// Result is one of the constants below.
	Result string `json:"result"`
	// Detail is what was measured, or why the check was skipped.
	Detail string `json:"detail"`
	Fix    string `json:"fix,omitempty"`
}

// Results of checks.
const (
	OK      = "ok"
	Warning = "warning"
	Failure = "failure"
	Skipped = "skipped"
)

func passed(format string, args ...any) Finding {
	return Finding{Result: OK, Detail: fmt.Sprintf(format, args...)}
}

func skipped(format string, args ...any) Finding {
	return Finding{Result: Skipped, Detail: fmt.Sprintf(format, args...)}
}

func warning(fix, format string, args ...any) Finding {
	return Finding{Result: Warning, Detail: fmt.Sprintf(format, args...), Fix: fix}
}

func failure(fix, format string, args ...any) Finding {
	return Finding{Result: Failure, Detail: fmt.Sprintf(format, args...), Fix: fix}
}

// worst returns the finding of a check with several subjects: the problems, or all details.
func worst(findings []Finding) Finding {
	result := OK
	for _, level := range []string{Failure, Warning} {
		if slices.ContainsFunc(findings, func(f Finding) bool { return f.Result == level }) {
			result = level
			break
		}
	}
	sum := Finding{Result: result}
	var details, fixes []string
	for _, f := range findings {
		if result != OK && f.Result != Warning && f.Result != Failure {
			continue
		}
		details = append(details, f.Detail)
		if f.Fix != "" && !slices.Contains(fixes, f.Fix) {
			fixes = append(fixes, f.Fix)
		}
	}
	sum.Detail = strings.Join(details, "; ")
	sum.Fix = strings.Join(fixes, "; ")
	return sum
}

// worstOr is like worst, but returns otherwise if there are no findings.
func worstOr(findings []Finding, otherwise Finding) Finding {
	if len(findings) == 0 {
		return otherwise
	}
	return worst(findings)
}
