package released_test

import (
	"cmp"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/internal/dev/released"
)

// Scripts take the second column for the commits, and the last line for the newest release.
func TestTableIsPlainAndSorted(t *testing.T) {
	table, err := os.ReadFile("releases.txt")
	if err != nil {
		t.Fatal(err)
	}
	format := regexp.MustCompile(`^(\d+)\.(\d+)\.(\d+) [0-9a-f]{40}\n$`)
	byNumber := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
	var previous []string
	for line := range strings.Lines(string(table)) {
		match := format.FindStringSubmatch(line)
		if match == nil {
			t.Fatalf("got the line %q, want a version, a space, a full hash and a newline", line)
		}
		if slices.CompareFunc(previous, match[1:], byNumber) >= 0 {
			t.Errorf("%s is not newer than the release above it", strings.Join(match[1:], "."))
		}
		previous = match[1:]
	}
	want := strings.Join(previous, ".")
	if got := released.Newest(); got != want {
		t.Errorf("the newest release is %s, want %s", got, want)
	}
}

func TestSelect(t *testing.T) {
	for value, want := range map[string][]string{
		"":            nil,
		"all":         released.Versions(),
		"newest":      {released.Newest()},
		"0.4.0 0.1.0": {"0.4.0", "0.1.0"},
	} {
		if got, err := released.Select(value); err != nil || !slices.Equal(got, want) {
			t.Errorf("Select(%q) = %q, %v; want %q", value, got, err, want)
		}
	}
	const want = `unknown release "0.1"; the releases are 0.1.0, 0.2.0, `
	if _, err := released.Select("0.2.0 0.1"); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got the error %v, want one that starts with %q", err, want)
	}
}
