package coverage

import (
	"fmt"
	"strconv"
	"strings"
)

// Table returns a heading and one line for each method; nil if there are none.
func (r *Report) Table() []string {
	if len(r.Methods) == 0 {
		return nil
	}
	width := len("METHOD")
	for name := range r.Methods {
		width = max(width, len(name))
	}
	const format = "%-*s %8v %10v %7v %9v  %s"
	lines := []string{fmt.Sprintf(format, width, "METHOD", "RAN", "SUCCEEDED", "FAILED", "PANICKED", "REJECTED")}
	for _, name := range sorted(r.Methods) {
		m := r.Methods[name]
		lines = append(lines, fmt.Sprintf(format, width, printable(name), m.Ran, m.Succeeded, m.Failed, m.Panicked, m.rejections()))
	}
	return lines
}

// codesShown limits the rejection codes in a line of the table.
const codesShown = 8

func (m *Method) rejections() string {
	var list []string
	for i, code := range sorted(m.Rejected) {
		if i == codesShown {
			list = append(list, fmt.Sprintf("%d more codes", len(m.Rejected)-i))
			break
		}
		list = append(list, fmt.Sprintf("%s %d", printable(code), m.Rejected[code]))
	}
	if m.Discarded > 0 {
		list = append(list, fmt.Sprintf("(%d by a later actor)", m.Discarded))
	}
	for _, code := range sorted(m.Refused) {
		list = append(list, fmt.Sprintf("(%d refused as %s)", m.Refused[code], code))
	}
	if len(list) == 0 {
		return "-"
	}
	return strings.Join(list, ", ")
}

// Findings returns the lines for each warning, each method that failed, and each entry of
// [Report.Missing].
func (r *Report) Findings() []string {
	lines := r.warningLines()
	for _, text := range r.Missing() {
		lines = append(lines, "missing  "+printable(text))
	}
	return lines
}

// String returns the table and the findings.
func (r *Report) String() string { return strings.Join(append(r.Table(), r.Findings()...), "\n") }

// printable quotes text with control characters.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
