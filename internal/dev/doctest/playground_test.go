package doctest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// The manual's link of the playground names the release, and its trace changes with the engine, so the block is generated.
func TestReferencePlaygroundLink(t *testing.T) {
	const page = "docs/labs/README.md"
	run := func(args ...string) string {
		var out, errs strings.Builder
		if exit := cmd.Run(t.Context(), args, cmd.Streams{In: strings.NewReader(""), Out: &out, Err: &errs}); exit != cmd.ExitOK {
			t.Fatalf("%q: exit %d: %s", args, exit, &errs)
		}
		return out.String()
	}
	text, err := os.ReadFile(filepath.Join(testkit.Root, page))
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("\\$ ringmaster lab --replay [^/]+(/\\S+) --print\n[^`]+").FindStringSubmatch(string(text))
	release := regexp.MustCompile(`"version": *"([^"]+)"`).FindStringSubmatch(run("version", "-o", "json"))
	if block == nil || release == nil {
		t.Fatalf("found the block %q and the release %q", block, release)
	}
	link := release[1] + block[1]
	_, figures, _ := strings.Cut(run("lab", "--replay", link, "--print"), "\nwrites: ")
	checkFile(t, page, strings.Replace(string(text), block[0], "$ ringmaster lab --replay "+link+" --print\n...\nwrites: "+figures, 1))
}
