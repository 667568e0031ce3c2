package doctest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

const errorsPage = "docs/reference/errors.md"

// errorsHead is the page's introduction.
const errorsHead = `# Errors

Every error has an ID: on the command line, as ` + "`explain`" + ` in JSON replies, and in the ` + "`Explain`" + ` header of
gRPC errors. ` + "`ringmaster explain ID`" + ` shows the same text. [Outcomes](../concepts/outcomes.md) explains the
` + "`code`" + ` of a call.
`

// The error page is generated from the table in the source.
func TestReferenceErrors(t *testing.T) {
	var b strings.Builder
	b.WriteString(errorsHead)
	for _, trouble := range api.ErrorCatalog() {
		fmt.Fprintf(&b, "\n## %s: %s\n\n%s\n\n", trouble.ID, trouble.Title, inMarkdown(trouble.Cause))
		for _, step := range trouble.Next {
			b.WriteString("- " + inMarkdown(step) + "\n")
		}
	}
	checkGenerated(t, errorsPage, b.String())
}

// inMarkdown escapes characters that Markdown would interpret.
func inMarkdown(text string) string {
	return strings.NewReplacer("<", "&lt;", "*", `\*`, "_", `\_`).Replace(text)
}
