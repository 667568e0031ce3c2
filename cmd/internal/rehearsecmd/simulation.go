package rehearsecmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/rehearsal"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
)

// simulation is the last phase of a rehearsal, with its flags.
type simulation struct{}

func (*simulation) addFlags(*cobra.Command) {}

// prepare checks the flags, and returns the checks that collect the sample during the scan.
func (*simulation) prepare(*cli.Env, *backup.Reader) ([]rehearsal.Check, error) { return nil, nil }

// run simulates the sample, and adds the result to the report.
func (*simulation) run(context.Context, *cli.Env, *backup.Reader, *rehearsal.Report) error {
	return nil
}

// simulationText adds the summary lines of [rehearsal.Simulation].
func simulationText(*term.Page, *rehearsal.Report) {}
