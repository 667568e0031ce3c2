package apitypes

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

func TestErrorCatalogIsComplete(t *testing.T) {
	id := regexp.MustCompile(`^RM-0[0-3][0-9]{2}$`)
	last := ""
	for _, info := range ErrorCatalog() {
		if !id.MatchString(info.ID) || info.ID <= last {
			t.Errorf("%s after %s: IDs have the form RM-0123 and go up", info.ID, last)
		}
		last = info.ID
		if info.Title == "" || !strings.HasSuffix(info.Cause, ".") || len(info.Next) == 0 || slices.Contains(info.Next, "") {
			t.Errorf("%s has no title, no cause or no next step", info.ID)
		}
	}
}

// Every code of a problem has an entry in the error catalog.
func TestEveryProblemIsExplained(t *testing.T) {
	codes := []string{CodeMethodNotAllowed, CodeTooLarge, CodeNotReady, CodeInternal, CodeForbidden, CodeConditionNotMet}
	for number := range messages.Code_name {
		codes = append(codes, actors.CodeName(messages.Code(number)))
	}
	for _, code := range codes {
		id := ErrorID(code, false)
		if !slices.ContainsFunc(entries, func(t ErrorInfo) bool { return t.ID == id }) {
			t.Errorf("%s: the catalog has no entry %q", code, id)
		}
		switch code {
		case CodeInternal, "ok", "unspecified":
		default:
			if id == ErrorIDInternal {
				t.Errorf("%s counts as a bug", code)
			}
		}
	}
	if got := ErrorID("unavailable", true); got != ErrorIDNoMajority {
		t.Errorf("unavailable with missing nodes: %s", got)
	}
}
