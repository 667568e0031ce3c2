package operatecmd

import (
	"context"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// checkTarget finds the usual mistakes of 'restore --at' before the replay, which may take long.
func checkTarget(ctx context.Context, r nodeapi.Remote, a *pointintime.Archive, at cli.TimeFlag) error {
	r.Timeout = min(r.Timeout, cli.DecisionTimeout)
	nodes, err := r.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
	if err != nil {
		return err
	}
	if status.ClusterID == a.ClusterID() {
		return exit.Errorf(exit.Failed, "the archive was made from this cluster; restore it into a new one, "+
			"or put actors back with 'ringmaster actor restore'")
	}
	for _, s := range status.OpenStates {
		if begun, ok := pointintime.TimeOfID(s.Text); ok && s.Kind == apitypes.OpenRestore && !begun.Equal(at.Time) {
			return exit.Errorf(exit.Failed, "a restore to another time is incomplete; continue it with --at %s, "+
				"or abort it with 'ringmaster restore --abort'", cli.ExactTime(begun))
		}
	}
	return nil
}

// mentionArchive tells the user if the archive continues the backup that is about to be restored.
func mentionArchive(ctx context.Context, env *cli.Env, backup string) {
	a, err := pointintime.Open(ctx, backup, "", nil)
	if err != nil {
		return // the restore does not need the archive
	}
	defer a.Close()
	if a.Latest().After(a.NewestBackup()) {
		env.Say("warning: the archive has later changes, up to %s; to restore them too, add --at latest",
			a.Latest().UTC().Format(time.RFC3339))
	}
}

// erasedText lists all actors that a restore brings back although they were erased.
func erasedText(p *term.Page, erased []actors.ActorID) {
	if len(erased) == 0 {
		return
	}
	p.Linef("these actors were erased after that time; erase them again with 'ringmaster actor erase':")
	for _, id := range erased {
		p.Linef("  %s", term.Printable(id.String()))
	}
}
