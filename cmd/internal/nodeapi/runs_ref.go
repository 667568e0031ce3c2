package nodeapi

import (
	"fmt"
	"net/url"
	"strings"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// RunRef names a run.
type RunRef struct{ Kind, ID string }

// ParseRunRef reads KIND/ID.
func ParseRunRef(text string) (RunRef, error) {
	kind, id, _ := strings.Cut(text, "/")
	if kind == "" || id == "" {
		return RunRef{}, exit.Errorf(exit.Usage, "%q is not a run; use KIND/ID, such as checkout/1001", text)
	}
	return RunRef{kind, id}, nil
}

// String returns KIND/ID for a terminal.
func (r RunRef) String() string { return term.Printable(r.Kind + "/" + r.ID) }

// Command returns the command line that applies a subcommand of 'workflow' to the run.
func (r RunRef) Command(name string) string {
	return "ringmaster workflow " + name + " " + RunArgument(r.Kind+"/"+r.ID)
}

// Path returns the run's URL path. It escapes dots, or the ID ".." would name a directory.
func (r RunRef) Path() string {
	return kindPath(r.Kind) + "/" + strings.ReplaceAll(url.PathEscape(r.ID), ".", "%2E")
}

func kindPath(kind string) string { return workflowsPath + "/" + url.PathEscape(kind) }

// RunArgument quotes user text for a suggested command. Characters that a terminal would act on
// become escapes, which bash and zsh read.
func RunArgument(text string) string {
	if term.Printable(text) == text {
		return term.Quote(text)
	}
	var out strings.Builder
	for _, b := range []byte(text) {
		if b < ' ' || b > '~' || b == '\'' || b == '\\' {
			fmt.Fprintf(&out, `\x%02x`, b)
		} else {
			out.WriteByte(b)
		}
	}
	return "$'" + out.String() + "'"
}
