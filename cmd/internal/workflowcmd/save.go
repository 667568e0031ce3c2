package workflowcmd

import (
	"context"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/rundebug"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// standardOutput stands for the standard output in place of a file.
const standardOutput = "-"

func saveCommand(env *cli.Env) *cobra.Command {
	var remote nodeapi.Remote
	var force bool
	c := &cobra.Command{
		Use:   "save KIND/ID FILE|-",
		Short: "Save a run to a file, for a replay",
		Long: `Saves a run of any status, for 'ringmaster workflow replay' or for
actorstest.Replay in a Go test. The file has the input and all messages of the
current round, unencrypted. It is therefore created with permissions that let
only its owner read it.`,
		Example: "  ringmaster workflow save checkout/1001 1001.run",
		Args:    cli.Between(2, 2, "KIND/ID FILE|-"),
		RunE: func(c *cobra.Command, args []string) error {
			run, err := nodeapi.ParseRunRef(args[0])
			if err != nil {
				return err
			}
			if err := checkDestination(env, args[1], force); err != nil {
				return err
			}
			nodes, err := remote.NewClient()
			if err != nil {
				return err
			}
			defer nodes.Close()
			return explained(save(c.Context(), env, nodeapi.RunReader{Nodes: nodes}, run, args[1]), run)
		},
		ValidArgsFunction: complete(&remote, newestRuns()),
	}
	cli.RemoteFlags(c, &remote, cli.CallTimeout, "timeout for each page of the journal")
	c.Flags().BoolVar(&force, "force", false, "replace FILE if it exists")
	cli.DisableVariables(c.Flags(), "force")
	return c
}

func checkDestination(env *cli.Env, file string, force bool) error {
	if file == standardOutput {
		if term.IsTerminal(env.Out) {
			return exit.Errorf(exit.Usage, "a saved run is binary; name a file, or redirect the output")
		}
		return nil
	}
	if dir, err := os.Stat(filepath.Dir(file)); err != nil || !dir.IsDir() {
		return exit.Errorf(exit.Usage, "the directory %q does not exist", filepath.Dir(file))
	}
	switch old, err := os.Lstat(file); {
	case err != nil:
	case !old.Mode().IsRegular():
		return exit.Errorf(exit.Usage, "%q is not a regular file; name one, or use - for standard output", file)
	case !force:
		return exit.Errorf(exit.Usage, "%q exists; choose another name, or add --force to replace it", file)
	}
	return nil
}

func save(ctx context.Context, env *cli.Env, r nodeapi.RunReader, run nodeapi.RunRef, file string) error {
	var info *runpb.Info
	write := func(to io.Writer) (err error) {
		progress := env.Progress()
		entries := 0
		defer progress.Clear()
		info, err = rundebug.Save(to, func(request *runpb.JournalRequest) (*runpb.JournalPage, error) {
			progress.Update("read " + term.Quantity(entries, "row"))
			page, err := r.Journal(ctx, run, request)
			entries += len(page.GetEntries())
			return page, err
		})
		return err
	}
	if file == standardOutput {
		return write(env.Out)
	}
	if err := files.Create(file, write); err != nil {
		return err
	}
	env.Say("saved %s (%s, %s); replay it with: ringmaster workflow replay %s",
		run, info.GetStatus(), term.Quantity(int(info.GetSteps()), "step"), nodeapi.RunArgument(file))
	return nil
}
