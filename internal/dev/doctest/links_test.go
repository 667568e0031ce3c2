package doctest

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	// link matches a link within the project, with its file and its anchor. Either may be empty.
	link = regexp.MustCompile(`\]\(([^)#:\s"]*)(?:#([^)]*))?\)`)
	// goBlock matches a block of Go, where the call of a generic function looks like a link.
	goBlock = regexp.MustCompile("(?s)\n```go[^\n]*\n.*?\n```")
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	// notInAnchor matches the characters of a heading that its anchor leaves out.
	notInAnchor = regexp.MustCompile(`[^\pL\pN _-]`)
)

// Links within the project lead to existing files and headings.
func TestLinks(t *testing.T) {
	texts := pages(t)
	for _, f := range testkit.SourceFiles(t) {
		if path.Ext(f.Path) != ".md" && f.Path != "llms.txt" {
			continue
		}
		for _, m := range link.FindAllStringSubmatch(goBlock.ReplaceAllString(f.Text, ""), -1) {
			target, anchor := f.Path, m[2]
			if m[1] != "" {
				target = path.Join(path.Dir(f.Path), m[1])
			}
			if _, err := os.Stat(filepath.Join(testkit.Root, target)); err != nil {
				t.Errorf("%s links to %s: %v", f.Path, m[1], err)
			} else if text, isPage := texts[target]; isPage && anchor != "" && !slices.Contains(anchors(text), anchor) {
				t.Errorf("%s links to #%s, but %s has no such heading", f.Path, anchor, target)
			}
		}
	}
}

// printedPages are the pages that released programs name in their output, or in the files that they write.
var printedPages = []string{
	"concepts/workflows.md", "guides/scenarios.md", "guides/simulate.md", "guides/turn-rules.md", "guides/workflow-rules.md",
	"operating/access.md", "operating/disk-space.md", "operating/erase.md", "operating/recover.md", "operating/replace.md",
	"reference/limits.md",
}

// pageInCode matches the path of a page, and its optional anchor.
var pageInCode = regexp.MustCompile(`\b(docs/[a-zA-Z/-]+\.md)(?:#([a-z0-9-]+))?`)

// The pages that programs name exist, for released programs too.
func TestPagesInCode(t *testing.T) {
	texts := pages(t)
	for _, page := range printedPages {
		if texts["docs/"+page] == "" {
			t.Errorf("released programs name docs/%s, which is gone", page)
		}
	}
	for _, f := range testkit.SourceFiles(t) {
		if f.Syntax == nil || !strings.Contains(f.Text, "docs/") {
			continue
		}
		for _, m := range pageInCode.FindAllStringSubmatch(f.Text, -1) {
			if text, anchor := texts[m[1]], m[2]; text == "" || (anchor != "" && !slices.Contains(anchors(text), anchor)) {
				t.Errorf("%s names %s, which does not exist", f.Path, m[0])
			}
		}
	}
}

// The index of the manual lists every page, except those that only point to another.
func TestIndexListsEveryPage(t *testing.T) {
	texts := pages(t)
	for page, text := range texts {
		name, inDocs := strings.CutPrefix(page, "docs/")
		if !inDocs || name == "README.md" || strings.HasPrefix(name, "reference/commands/") ||
			strings.Contains(text, "This page is now part of") {
			continue
		}
		if !strings.Contains(texts["docs/README.md"], "]("+name+")") {
			t.Errorf("docs/README.md does not list %s", name)
		}
	}
}

// anchors returns the anchors of a page's headings, as GitHub forms them.
func anchors(text string) []string {
	var all []string
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}
