package rehearsecmd

import (
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// releaseText adds the summary lines of [rehearsal.Release].
func releaseText(*term.Page, *rehearsal.Report) {}
