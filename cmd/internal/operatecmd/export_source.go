package operatecmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/cmd/internal/actordata"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// checkUserKind rejects invalid names and the cluster's own kinds, whose states have its secrets.
func checkUserKind(kind string) error {
	if err := actors.ValidateKind(kind); err != nil {
		return err
	}
	if actors.ReservedKind(kind) {
		return exit.Errorf(exit.Usage,
			"the kind %s belongs to the cluster itself; only 'ringmaster backup' and 'ringmaster restore' copy it", kind)
	}
	return nil
}

// checkBackupHas rejects a kind that the backup's cluster did not know.
func checkBackupHas(m *messages.BackupManifest, kind string) error {
	var kinds []string
	for _, k := range slices.Concat(m.GetKinds(), m.GetServed()) {
		if name := k.GetKind(); name == kind {
			return nil
		} else if actors.ValidateKind(name) == nil && !actors.ReservedKind(name) && !slices.Contains(kinds, name) {
			kinds = append(kinds, name)
		}
	}
	slices.Sort(kinds)
	return exit.Errorf(exit.NotFound, "the backup has no kind %s; it has [%s]", kind, strings.Join(kinds, ", "))
}

// checkLost rejects a source without some partitions, unless partial is set.
func checkLost(env *cli.Env, lost []uint64, partial bool) error {
	switch {
	case len(lost) == 0:
	case !partial:
		return exit.Errorf(exit.Check, "the actors of the lost %s are missing; add --partial to continue without them", ring.Ranges(lost))
	default:
		env.Say("warning: the actors of the lost %s are missing", ring.Ranges(lost))
	}
	return nil
}

// checkSkipped rejects a backup that may have left out an actor as damaged, unless partial is set. An ID without a
// key stands for all actors of its kind.
func checkSkipped(env *cli.Env, m *messages.BackupManifest, id actors.ActorID, partial bool) error {
	at := slices.IndexFunc(m.GetSkipped(), func(name string) bool {
		kind, key, _ := strings.Cut(name, "/")
		isRange := strings.Contains(kind, " ")
		return isRange || (kind == id.Kind && (id.Key == "" || key == id.Key))
	})
	switch {
	case at < 0:
	case !partial:
		return exit.Errorf(exit.Check,
			"the backup lacks damaged data, such as %s; use an older backup, or add --partial to continue without it",
			term.Printable(m.GetSkipped()[at]))
	default:
		env.Say("warning: the backup lacks damaged data, such as %s", term.Printable(m.GetSkipped()[at]))
	}
	return nil
}

// copyBackup reads the partitions of a backup that can have the actors of a copy, or their decisions.
func copyBackup(ctx context.Context, env *cli.Env, from backup.Source, to *actordata.KindCopy, id actors.ActorID) error {
	count := from.Manifest().GetTable().GetPartitionCount()
	first, last := uint64(1), uint64(count)
	if id.Key != "" {
		first = ring.Partition(id.Kind, id.Key, count)
		last = first
	}
	defer showReading(env, to).Clear()
	err := to.AddBackup(ctx, from, first, last)
	if err == nil && to.Locked() {
		err = cmp.Or(to.AddBackup(ctx, from, 1, first-1), to.AddBackup(ctx, from, last+1, uint64(count)))
	}
	to.FinishTransactions()
	return cli.ExplainBackupError(err)
}

func showReading(env *cli.Env, data *actordata.KindCopy) *term.Progress {
	progress := env.Progress()
	data.Progress = func(t actordata.CopyTotals) { progress.Update("read " + totalsText(t.Actors, t.Entries)) }
	return progress
}

func totalsText(actorCount, entries int) string {
	if entries == 0 {
		return term.Quantity(actorCount, "actor")
	}
	return term.Quantity(actorCount, "actor") + " and " + entriesText(entries)
}

func entriesText(n int) string {
	if n == 1 {
		return "1 bucket entry"
	}
	return fmt.Sprintf("%d bucket entries", n)
}

// workText lists the unfinished work and the relations of the actors; "" if there are none.
func workText(t actordata.CopyTotals, subscriptions, watches int) string {
	nouns := []string{"timer", "unfinished task", "undelivered send", "topic subscription", "watched actor", "watcher", "member"}
	var list []string
	for i, n := range []int{t.Timers, t.Tasks, t.Sends, subscriptions, watches, t.Watchers, t.Members} {
		if n > 0 {
			list = append(list, english.Count(n, nouns[i]))
		}
	}
	return strings.Join(list, ", ")
}

func backupTimeText(m *messages.BackupManifest) string {
	return time.Unix(0, m.GetTime()).UTC().Format(time.RFC3339)
}
