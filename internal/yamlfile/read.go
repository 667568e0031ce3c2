// Package yamlfile reads YAML files that people edit. It reports, with its line, whatever the parser
// would skip or misread.
package yamlfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"sort"
	"strings"

	"go.yaml.in/yaml/v4"
)

// A LineError is a mistake in a line of a file.
type LineError struct {
	Line int
	Text string
}

// Error implements error.
func (p *LineError) Error() string { return fmt.Sprintf("line %d: %s", p.Line, p.Text) }

func problemAt(line int, format string, args ...any) *LineError {
	return &LineError{line, fmt.Sprintf(format, args...)}
}

// Read returns the content of a file's only document, or nil for a file without content.
func Read(text []byte) (*yaml.Node, *LineError) {
	documents, err := Documents(text)
	if err != nil {
		return nil, syntaxProblem(text)
	}
	documents = slices.DeleteFunc(documents, func(d *yaml.Node) bool { return IsNull(d.Content[0]) })
	switch len(documents) {
	case 0:
		return nil, nil
	case 1:
		root := documents[0].Content[0]
		return root, misreadSpace(root)
	}
	return nil, problemAt(documents[1].Line, "a second document begins; remove the --- and move what follows into the first one")
}

// Documents returns the documents of a text, up to the first syntax error.
func Documents(text []byte) (documents []*yaml.Node, err error) {
	for in := yaml.NewDecoder(bytes.NewReader(text)); ; {
		d := new(yaml.Node)
		if err := in.Decode(d); errors.Is(err, io.EOF) {
			return documents, nil
		} else if err != nil {
			return documents, err
		}
		documents = append(documents, d)
	}
}

// IsNull reports whether a value is missing, or is written as null or ~.
func IsNull(n *yaml.Node) bool { return n.ShortTag() == "!!null" }

// Resolved returns the node that an alias refers to, or else the node itself.
func Resolved(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// oddSpace matches characters that look like a space, or like nothing, but are text to a parser. They
// come with lines that were copied from a web page.
const oddSpace = `([\x{a0}\x{1680}\x{2000}-\x{200b}\x{202f}\x{205f}\x{2060}\x{3000}\x{feff}])`

var (
	// spaceInValue matches an odd space where its author meant a separator. Within a name, it is text.
	spaceInValue = regexp.MustCompile(`(?:^-?|:)` + oddSpace + `|` + oddSpace + `(?:$|\s*#)`)
	// spaceInLine matches an odd space outside quotes and comments.
	spaceInLine = regexp.MustCompile(`^(?:[^#"']|"[^"]*"|'[^']*')*?` + oddSpace)
)

// OddSpace describes an unusual space in a line that has a syntax error, or returns "".
func OddSpace(line string) string { return describeSpace(spaceInLine.FindStringSubmatch(line)) }

func describeSpace(match []string) string {
	if match == nil {
		return ""
	}
	char := []rune(strings.Join(match[1:], ""))[0]
	name := "an unusual or invisible space"
	if char == '\u00a0' {
		name = "a no-break space"
	}
	return fmt.Sprintf("the line has %s (%U); replace it with a normal space, or put the text in quotes", name, char)
}

// NeedsQuotes reports whether Read refuses a node because its text is not in quotes.
func NeedsQuotes(n *yaml.Node) bool {
	return n.Kind == yaml.ScalarNode && n.Style == 0 && spaceInValue.MatchString(n.Value)
}

func misreadSpace(n *yaml.Node) *LineError {
	if NeedsQuotes(n) {
		return &LineError{n.Line, describeSpace(spaceInValue.FindStringSubmatch(n.Value))}
	}
	for _, child := range n.Content {
		if p := misreadSpace(child); p != nil {
			return p
		}
	}
	return nil
}

var (
	errorPrefix = regexp.MustCompile(`^yaml: (?:line \d+: )?`)
	// unquoted matches a value or an item that starts like an IPv6 address, a wildcard or a placeholder.
	unquoted     = regexp.MustCompile(`^\s*(?:-|[\w-]+:)\s+(?:\[(?:[^#"']*,)?\s*)?(\[[\w:.%]*\]:\d+|\[::\]|\*[.:][^\s,\]]*|[@%]\S+)`)
	tightColon   = regexp.MustCompile(`^\s*(?:- +)?[a-z_-]+:[^\s:]+\s*$`)
	indentedTab  = regexp.MustCompile(`^ *\t`)
	commentOrGap = regexp.MustCompile(`^\s*(?:#|$)`)
)

// syntaxProblem finds the line and the cause of a syntax error. The parser often names the start of
// the enclosing block, or no line, so this looks for the shortest beginning of the text with the same error.
func syntaxProblem(text []byte) *LineError {
	lines := strings.SplitAfter(string(text), "\n")
	errorIn := func(count int) string {
		// For a block that starts in the first line, the parser would name the end of the text.
		_, err := Documents([]byte("\n" + strings.Join(lines[:count], "")))
		// An open quote fails wherever the text ends, so only the place where it opens identifies the error.
		if e, ok := errors.AsType[*yaml.LoadError](err); ok && e.Stage == yaml.ScannerStage && e.ContextMark.Line > 0 {
			return fmt.Sprintf("yaml: line %d: %s", e.ContextMark.Line, e.Message)
		}
		return fmt.Sprint(err)
	}
	message := errorIn(len(lines))
	at := sort.Search(len(lines)-1, func(i int) bool { return errorIn(i+1) == message })
	// The parser takes a line without a separator for text that continues, and fails in the next one.
	before := max(at-1, 0)
	for before > 0 && commentOrGap.MatchString(lines[before]) {
		before--
	}
	if indentedTab.MatchString(lines[at]) {
		return problemAt(at+1, "the line is indented with a tab; YAML allows only spaces")
	}
	for i := before; i <= at; i++ {
		if cause := OddSpace(lines[i]); cause != "" {
			return &LineError{i + 1, cause}
		}
		if parts := unquoted.FindStringSubmatch(lines[i]); parts != nil {
			return problemAt(i+1, "YAML does not take %s as text; put the value in quotes", parts[1])
		}
		// An item such as "- host:7422" is valid, unless a field follows it.
		if isItem := strings.HasPrefix(strings.TrimSpace(lines[i]), "-"); tightColon.MatchString(lines[i]) &&
			(!isItem || strings.Contains(message, "mapping values")) {
			return problemAt(i+1, "invalid YAML: write a space after the colon")
		}
	}
	return problemAt(at+1, "invalid YAML: %s", errorPrefix.ReplaceAllString(message, ""))
}
