package doctest

import (
	"regexp"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// excerpt matches a code block that quotes a file. The line before the block names the file:
//
//	<!-- from examples/bank/bank.go -->
var excerpt = regexp.MustCompile("(?s)<!-- from (\\S+) -->\n```[a-z]+\n(.*?\n)```")

// quotes reports whether a file has the lines of a block, in a row and at any indentation.
func quotes(block, file string) bool {
	return strings.Contains("\n"+indentation.ReplaceAllString(file, ""), "\n"+indentation.ReplaceAllString(block, ""))
}

var indentation = regexp.MustCompile(`(?m)^[ \t]+`)

// Excerpts equal the code that is compiled and tested.
func TestExcerpts(t *testing.T) {
	files := map[string]string{}
	for _, s := range testkit.SourceFiles(t) {
		files[s.Path] = s.Text
	}
	for page, text := range pages(t) {
		found := excerpt.FindAllStringSubmatch(text, -1)
		if len(found) != strings.Count(text, "<!-- from ")-strings.Count(text, fromScratch) {
			t.Errorf("%s names a file without a code block on the next line", page)
		}
		for _, m := range found {
			if !quotes(m[2], files[m[1]]) {
				t.Errorf("%s quotes lines that %s does not have:\n%s", page, m[1], m[2])
			}
		}
	}
}

// The comparison of excerpts must be able to fail.
func TestExcerptsAreCompared(t *testing.T) {
	const file = "func f() {\n\ta()\n\tb()\n\tc()\n}\n"
	for block, want := range map[string]bool{file: true, "a()\nb()\n": true, "a()\nc()\n": false, "f() {\n": false} {
		if quotes(block, file) != want {
			t.Errorf("quotes(%q) = %v", block, !want)
		}
	}
}
