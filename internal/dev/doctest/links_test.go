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
	link    = regexp.MustCompile(`\]\(([^)#:\s"]*)(?:#([^)]*))?\)`)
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
		for _, m := range link.FindAllStringSubmatch(f.Text, -1) {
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

// anchors returns the anchors of a page's headings, as GitHub forms them.
func anchors(text string) []string {
	var all []string
	for _, m := range heading.FindAllStringSubmatch(text, -1) {
		all = append(all, strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
	}
	return all
}
