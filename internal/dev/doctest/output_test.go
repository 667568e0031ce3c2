package doctest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A page shows the output of a real run. The comparison ignores column widths, and the values that
// differ between runs: times, durations, sizes, IDs and epochs. A line "..." stands for any lines.
//
// A comment declares further such values for the blocks below it. In each of its patterns, "..."
// stands for one value, which ends at a space, a comma or a quotation mark:
//
//	<!-- varies: answered by ...: | masters ... -->
//
// To see what the commands of a page print, run its test with -v.

// alwaysVaries matches values that differ between runs. Each is the first group of its pattern.
var alwaysVaries = []*regexp.Regexp{
	regexp.MustCompile(`\b(\d{4}-\d\d-\d\dT[0-9:.]+Z?)`),                                            // instants
	regexp.MustCompile(`\b(\d\d:\d\d:\d\d(?:\.\d+)?)\b`),                                            // clock times
	regexp.MustCompile(`\b((?:\d+(?:\.\d+)? ?(?:ns|µs|ms|s|m|h|B|KiB|MiB|GiB|%))+)(?: |$|[).,;:])`), // figures
	regexp.MustCompile(`\b([0-9A-HJKMNP-TV-Z]{26})\b`),                                              // IDs
	regexp.MustCompile(`\bepoch (\d+)`),
}

var variesComment = regexp.MustCompile(`^<!-- varies: (.+) -->$`)

// declaredToVary returns the patterns of a line that is a "varies" comment. Their groups match the values.
func declaredToVary(line string) []*regexp.Regexp {
	comment := variesComment.FindStringSubmatch(line)
	if comment == nil {
		return nil
	}
	var patterns []*regexp.Regexp
	for text := range strings.SplitSeq(comment[1], " | ") {
		patterns = append(patterns, regexp.MustCompile(strings.ReplaceAll(literal(text), `\.\.\.`, `([^\s,"]+)`)))
	}
	return patterns
}

// anyValue replaces each byte of a value that varies.
const anyValue = "\x00"

// mask replaces the values that vary in a line of expected output.
func (c command) mask(line string) string {
	masked := []byte(line)
	for _, pattern := range slices.Concat(alwaysVaries, c.varies) {
		for _, match := range pattern.FindAllStringSubmatchIndex(line, -1) {
			for group := range slices.Chunk(match[2:], 2) {
				copy(masked[group[0]:], strings.Repeat(anyValue, group[1]-group[0]))
			}
		}
	}
	return string(masked)
}

var anyValues = regexp.MustCompile(anyValue + "+")

// pattern turns expected output into a regular expression.
func (c command) pattern(lines []string) *regexp.Regexp {
	var b strings.Builder
	b.WriteString(`^`)
	for _, line := range lines {
		if line == "..." {
			b.WriteString(`(?:[^\n]*\n)*?`)
			continue
		}
		masked := c.mask(strings.TrimRight(line, " "))
		b.WriteString(anyValues.ReplaceAllLiteralString(literal(masked), `[^\n]*?`) + `[ \t]*\n`)
	}
	return regexp.MustCompile(b.String())
}

var spaces = regexp.MustCompile(`[ \t]+`)

// literal matches a text with any column widths.
func literal(text string) string {
	return spaces.ReplaceAllString(regexp.QuoteMeta(text), `[ \t]+`)
}

// matches reports whether output starts with the expected lines and, unless it is from a
// server, has nothing after them.
func (c command) matches(got string) bool {
	shown := c.output
	for len(shown) > 0 && shown[len(shown)-1] == "" {
		shown = shown[:len(shown)-1]
	}
	if len(shown) == 0 {
		return true
	}
	if got != "" && !strings.HasSuffix(got, "\n") {
		got += "\n"
	}
	at := c.pattern(shown).FindStringIndex(got)
	return at != nil && (c.server() || shown[len(shown)-1] == "..." || strings.TrimSpace(got[at[1]:]) == "")
}

// The comparison of output must be able to fail.
func TestOutputIsCompared(t *testing.T) {
	page := "Text.\n```console\n$ a \\\n  b\nHEALTHY  3 of 3 nodes   epoch 12\nReady in 0.6 s.\n...\n{\"value\":\"1\"}\n\n$ c\n```\n$ no\n"
	got := consoleCommands("x.md", page)
	if len(got) != 2 || got[0].text != "a \\\n  b" || got[0].line != 3 || got[1].text != "c" {
		t.Fatalf("commands: %+v", got)
	}
	good := "HEALTHY 3 of 3 nodes epoch 12\nReady in 1.25 s.\nmore\n\n{\"value\":\"1\"}"
	for text, want := range map[string]bool{
		good: true,
		strings.Replace(good, "HEALTHY", "DEGRADED", 1):    false,
		strings.Replace(good, `"1"`, `"2"`, 1):             false,
		strings.Replace(good, "more\n", "", 1):             true,
		strings.Replace(good, "1.25 s", "soon", 1):         true, // figures match anything
		strings.Replace(good, "Ready in 1.25 s.\n", "", 1): false,
		good + "\nand more\n":                              false,
		"":                                                 false,
	} {
		if got[0].matches(text) != want {
			t.Errorf("matches(%q) = %v", text, !want)
		}
	}
	server := command{text: "ringmaster dev --nodes 3", output: []string{"Ready in 0.6 s. Ctrl-C stops it."}}
	if !server.server() || !server.matches("Ready in 2.1 s. Ctrl-C stops it.\nn2 killed\n") {
		t.Errorf("a server may print more than the page shows")
	}
}

func TestOnlyDeclaredValuesVary(t *testing.T) {
	const block = "```console\n$ a\nanswered by n2: masters 86, replicas 257\n```\n"
	commands := consoleCommands("x.md", block+"<!-- varies: by ...: | masters ... -->\n"+block)
	above, below := commands[0], commands[1]
	if other := "answered by n3: masters 85, replicas 257"; above.matches(other) || !below.matches(other) {
		t.Error("the comment must apply to the block below it, and only to that")
	}
	if below.matches("answered by n2: masters 86, replicas 256") {
		t.Error("a value that the comment does not name may differ")
	}
}

// A pattern that matches nothing would hide a later mistake.
func TestDeclaredValuesAreShown(t *testing.T) {
	for page, text := range pages(t) {
		for at, line := range strings.Split(text, "\n") {
			for _, pattern := range declaredToVary(line) {
				shows := func(c command) bool { return c.line > at && slices.ContainsFunc(c.output, pattern.MatchString) }
				if pattern.NumSubexp() == 0 || !slices.ContainsFunc(consoleCommands(page, text), shows) {
					t.Errorf("%s:%d: the pattern %s names no value of the output below it", page, at+1, pattern)
				}
			}
		}
	}
}
