package operatecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// unreadTurns stands for the turns between the end of the archive and the start of the command: the archive has a gap, lags, has
// ended or has moved. Any of them can be an erasure or a part of a transaction, so only an actor's data can show that it is safe to write.
type unreadTurns struct {
	nodes   *nodeapi.Client
	cluster actors.Client
	// since is the end of the archive.
	since time.Time
	// erased has the erasures that the location has beyond a gap. mayErase is set if there can be others.
	erased   map[actors.ActorID]time.Time
	mayErase bool
}

// findErasures finds out what it can about the erasures after the end of the archive.
func (u *unreadTurns) findErasures(ctx context.Context, env *cli.Env, archive *pointintime.Archive) {
	u.mayErase = erasuresAfter(ctx, u.nodes, u.since) != ""
	u.erased = map[actors.ActorID]time.Time{}
	err := archive.Erasures(ctx, u.since, func(t pointintime.Turn) error {
		u.erased[t.Part().Actor] = t.Time
		return nil
	})
	if err != nil { // mayErase protects those actors
		fmt.Fprintf(env.Err, "warning: cannot read all erasures after %s: %v\n", clockText(u.since), err)
	}
}

// obstacle says why an actor must stay as it is; empty if nothing does. newest is the actor at the end of the archive.
func (u *unreadTurns) obstacle(ctx context.Context, newest *actordata.Snapshot) (string, error) {
	if u.mayErase && !newest.Exists { // the erasure of a deleted actor leaves no difference
		return "may have been erased after " + clockText(u.since), nil
	}
	// A conditional write checks only the entries that it changes.
	same, err := u.hasData(ctx, newest)
	switch {
	case endsRepair(err):
		return "", err
	case same || err != nil: // the condition of the write decides about a state that the program can't read
		return "", nil
	case u.mayErase:
		return "changed again after " + clockText(u.since) + ", perhaps in a transaction or by an erasure", nil
	}
	return "changed again after " + clockText(u.since) + ", perhaps in a transaction", nil
}

// hasData reports whether an actor has exactly the state and the entries of a snapshot.
func (u *unreadTurns) hasData(ctx context.Context, s *actordata.Snapshot) (bool, error) {
	result, err := actordata.Overwrite(ctx, u.cluster, s, actordata.Options{DryRun: true})
	return err == nil && result.Outcome == actordata.Unchanged, err
}

// check returns the result for an actor that needs no write or must get none, and false for any other actor.
func (u *unreadTurns) check(ctx context.Context, d *actordata.Damage) (done repaired, settled bool) {
	obstacle, err := u.obstacle(ctx, d.Newest)
	if obstacle == "" {
		return repaired{key: d.Before.Key, err: err}, err != nil
	}
	// An earlier run of this repair is among the unread turns.
	back, err := u.hasData(ctx, d.Before)
	if back {
		return repaired{key: d.Before.Key, action: unchanged, detail: earlierDataText}, true
	}
	return repaired{key: d.Before.Key, action: skipped, detail: obstacle, err: err}, true
}

// checkMembers marks the actors of a plan that must stay as they are.
func (u *unreadTurns) checkMembers(ctx context.Context, plan *undoPlan) (err error) {
	for id, a := range plan.members {
		if at, found := u.erased[id]; found {
			a.erasure = &change{Part: pointintime.Part{Actor: id, Time: at}, position: len(a.changes)}
			continue
		}
		a.obstacle, err = u.obstacle(ctx, a.history.Newest())
		if err != nil {
			return err
		}
	}
	return nil
}

// advice says what to do with the skipped actors.
func (u *unreadTurns) advice() string {
	text := "correct what they keep with your own commands, because this repair cannot see the turns after " + clockText(u.since)
	if u.mayErase {
		return text + "\n  for one that was not erased, 'ringmaster actor restore --at' works, but can split transactions"
	}
	return text + "\n  --overwrite discards those turns only with --split-transactions"
}
