package cmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Every error that the program can print has an explanation, and vice versa.
func TestEveryErrorIsExplained(t *testing.T) {
	seen := map[string]bool{}
	see := func(what any, id string) {
		t.Helper()
		if _, err := findError(id); err != nil {
			t.Errorf("%v: %v", what, err)
		}
		seen[id] = true
	}
	for kind := storage.Failed; kind <= storage.DiskFull; kind++ {
		see(kind, errorIDOf(fmt.Errorf("start: %w", &storage.Error{Kind: kind}), ExitFailed))
	}
	for _, known := range knownErrorIDs {
		see(known.err, errorIDOf(fmt.Errorf("start: %w", known.err), ExitFailed))
	}
	for code := ExitFailed; code <= ExitCheck; code++ {
		see(code, errorIDOf(errors.New("anything"), code))
	}
	for number := range messages.Code_name {
		see(number, errorIDOf(&actors.Error{Code: messages.Code(number)}, ExitFailed))
	}
	see("missing", errorIDOf(&actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Missing: []string{"n2"}}, ExitUnavailable))
	see("index", errorIDOf(&nodeapi.ProblemError{Explain: apitypes.ErrorIDIndexNotReady}, ExitUnavailable))
	see("reply", errorIDOf(&nodeapi.ProblemError{Explain: apitypes.ErrorIDReplyMissing}, ExitDeadline))
	see("space", errorIDOf(actors.ErrDiskFull, ExitFailed))
	for _, code := range []string{
		apitypes.CodeMethodNotAllowed, apitypes.CodeTooLarge, apitypes.CodeNotReady, apitypes.CodeInternal,
		apitypes.CodeForbidden, apitypes.CodeConditionNotMet, apitypes.CodeRunFailed, apitypes.CodeNotMember,
	} {
		see(code, errorIDOf(&nodeapi.ProblemError{Code: code}, ExitFailed))
	}
	for _, e := range apitypes.ErrorCatalog() {
		if !seen[e.ID] {
			t.Errorf("no error leads to %s, %s", e.ID, e.Title)
		}
	}
}

func TestErrorIDNotations(t *testing.T) {
	for _, text := range []string{"RM-0204", "rm-0204", "0204", "204", "RM-204"} {
		if got, err := findError(text); err != nil || got.ID != apitypes.ErrorIDNoMajority {
			t.Errorf("%s: %s, %v", text, got.ID, err)
		}
	}
	for _, text := range []string{"", "0", "RM-", "RM-9999", "x"} {
		if got, err := findError(text); err == nil {
			t.Errorf("%q: %s", text, got.ID)
		}
	}
}

// Commands in explanations must exist.
func TestExplanationsNameRealCommands(t *testing.T) {
	root := testApp(term.DefaultProgram).tree
	for _, e := range apitypes.ErrorCatalog() {
		for _, step := range e.Next {
			_, line, found := strings.Cut(step, "ringmaster ")
			if !found {
				continue
			}
			words := strings.FieldsFunc(line, func(r rune) bool { return strings.ContainsRune(" ,;'", r) })
			c, rest, err := root.Find(words)
			if err != nil || (c == root && words[0] != "COMMAND") {
				t.Errorf("%s names no command: %s", e.ID, step)
				continue
			}
			checkFlags(t, c, rest, e.ID)
		}
	}
}

func checkFlags(t *testing.T, c *cobra.Command, words []string, where string) {
	t.Helper()
	for _, word := range slices.DeleteFunc(words, func(w string) bool { return !strings.HasPrefix(w, "--") || w == "--help" }) {
		if c.Flags().Lookup(strings.TrimPrefix(word, "--")) == nil {
			t.Errorf("%s: %s has no flag %s", where, c.CommandPath(), word)
		}
	}
}
