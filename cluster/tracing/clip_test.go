package tracing

import (
	"strings"
	"testing"
)

func TestClipKeepsWholeCharacters(t *testing.T) {
	start := strings.Repeat("a", textBytesMax-4)
	for end, want := range map[string]string{"éé": "éé", "ééé": "..."} {
		if got := clip(start + end); got != start+want {
			t.Errorf("a text that ends with %q: got %q, want the end %q", end, got, want)
		}
	}
}
