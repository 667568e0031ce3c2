package cmd

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// All machine-readable formats have the same data.
func TestFormsAgree(t *testing.T) {
	value := newVersionView()
	for _, form := range []string{"json", "jsonl"} {
		out, err := new(term.Terminal).Render(form, value, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		var back versionView
		if err := json.Unmarshal(out, &back); err != nil || back != value {
			t.Errorf("%s: %v, %v", form, back, err)
		}
		if lines := strings.Count(string(out), "\n"); form == "jsonl" && lines != 1 {
			t.Errorf("jsonl has %d lines", lines)
		}
	}
}
