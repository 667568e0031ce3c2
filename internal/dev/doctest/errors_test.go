package doctest

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

const errorsHead = `# Errors

Every error has an ID: on the command line, as {{explain}} in JSON replies, and in the {{Explain}} header of
gRPC errors. {{ringmaster explain ID}} shows the same text. [Outcomes](../concepts/outcomes.md) explains the
{{code}} of a call.
`

// pageInText matches the path of a page. As a link, TestLinks checks it.
var pageInText = regexp.MustCompile(`docs/([\w/-]+\.md(?:#[\w-]+)?)`)

// The error page is generated from the catalog in the source.
func TestReferenceErrors(t *testing.T) {
	page := backquoted(errorsHead)
	for _, e := range apitypes.ErrorCatalog() {
		page += "\n## " + e.ID + ": " + e.Title + "\n\n" + inMarkdown(e.Cause) + "\n\n"
		for _, step := range e.Next {
			page += "- " + inMarkdown(step) + "\n"
		}
	}
	checkGenerated(t, "docs/reference/errors.md", pageInText.ReplaceAllString(page, "[$0](../$1)"))
}

// commandInText matches a command with its arguments, up to the end of the clause.
var commandInText = regexp.MustCompile(`ringmaster ([a-z][^,;']*)`)

// The commands that the catalog recommends exist, and have the flags that it shows.
func TestErrorsRecommendRealCommands(t *testing.T) {
	commands := readHelp(t, "").all()
	for _, e := range apitypes.ErrorCatalog() {
		for _, m := range commandInText.FindAllStringSubmatch(strings.Join(e.Next, ";"), -1) {
			var found *help
			for _, h := range commands { // the last match is the longest
				if strings.HasPrefix(m[1]+" ", h.name+" ") {
					found = h
				}
			}
			if found == nil {
				t.Errorf("%s recommends %q, which is not a command", e.ID, m[0])
				continue
			}
			for word := range strings.FieldsSeq(m[1]) {
				name, isFlag := strings.CutPrefix(word, "--")
				if isFlag && name != "help" && !slices.ContainsFunc(found.flags, func(f flagHelp) bool { return f.name == name }) {
					t.Errorf("%s recommends %q, but %s has no flag %s", e.ID, m[0], found.name, word)
				}
			}
		}
	}
}
