package operatecmd

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// The ID of a repair marks its turns in the log, so the archive has all that is needed to undo it. The ID contains a
// time before those turns, in nanoseconds, from which the archive must be read. A random suffix makes it unique.
const (
	repairPrefix       = "r"
	repairTimeBase     = 36
	repairSuffixLength = 4
)

func newRepairID(before time.Time) string {
	return repairPrefix + strconv.FormatInt(before.UnixNano(), repairTimeBase) + "-" + strings.ToLower(rand.Text()[:repairSuffixLength])
}

func timeOfRepair(id string) (time.Time, error) {
	text, suffix, _ := strings.Cut(id, "-")
	text, prefixed := strings.CutPrefix(text, repairPrefix)
	nanos, err := strconv.ParseInt(text, repairTimeBase, 64)
	if err != nil || !prefixed || len(suffix) != repairSuffixLength {
		return time.Time{}, exit.Errorf(exit.Usage,
			"--repair %q is not the ID of a repair; the repair's output, the actor's history and the audit log have it", id)
	}
	return time.Unix(0, nanos), nil
}

// archiving is what a cluster reports about its archive.
type archiving struct {
	backups.View
	// now is the time of the request, within a second of the node's clock.
	now time.Time
}

func askArchiving(ctx context.Context, nodes *nodeapi.Client) (*archiving, error) {
	header, body, err := nodes.First(ctx, http.MethodGet, backups.Path, "", nil)
	a := &archiving{now: time.Now()}
	if err == nil {
		err = json.Unmarshal(body, &a.View)
	}
	if err != nil {
		return nil, fmt.Errorf("read the backup schedule: %w", err)
	}
	// The log has the times of the nodes, and this machine's clock may be wrong.
	if date, err := http.ParseTime(header.Get("Date")); err == nil && (a.now.Before(date) || a.now.Sub(date) > 2*time.Second) {
		a.now = date
	}
	return a, nil
}

// await waits for a limited time until the archive has all turns that were acknowledged before the request.
func (a *archiving) await(ctx context.Context, env *cli.Env, nodes *nodeapi.Client) (err error) {
	now := a.now
	interval := a.Schedule.LogEvery()
	env.Say("waiting for the archive, which is written every %s", term.ShortDuration(interval.String()))
	deadline := time.Now().Add(interval + nodes.Remote.Timeout)
	for err == nil && a.Archive != nil && a.Archive.RecoveryPoint.Before(now) && time.Now().Before(deadline) {
		err = sched.Sleep(ctx, pollInterval)
		if err == nil {
			a, err = askArchiving(ctx, nodes)
		}
	}
	return err
}

// makeUndoable gives a repair an ID and the command that undoes it, if the cluster archives its log. from is the location
// at which this machine has read the archive, if the user has named one.
func (p *repair) makeUndoable(ctx context.Context, a *archiving, source *cli.BackupSource, from string) {
	if a.Archive == nil || a.Archive.RecoveryPoint.IsZero() {
		return
	}
	p.options.Repair = newRepairID(a.Archive.RecoveryPoint)
	from = a.otherPath(ctx, p.nodes, source, from)
	p.undo = undoCommand(p.id, source, from, "--repair", p.options.Repair)
	if a.Archive.Gap || a.Archive.Behind || a.Archive.Problem != "" {
		fmt.Fprintln(p.env.Err, p.env.Pasteable("warning: the archive is failing, and a repair can be undone only once it is archived; "+
			"see 'ringmaster backup schedule show'"))
	}
}

// otherPath returns the location that from names or is in, if that is another path to the archive which the cluster writes now.
// Otherwise it is empty, for the schedule's location: a copy or an earlier archive will never have the turns of a new repair.
func (a *archiving) otherPath(ctx context.Context, nodes *nodeapi.Client, source *cli.BackupSource, from string) string {
	if from == "" || strings.HasPrefix(from, a.Schedule.Location) {
		return ""
	}
	if entries, isBackup, err := backups.Survey(ctx, from); err == nil && isBackup { // a backup would hide the newer ones
		from = filepath.Join(from, "..")
		if named := entries[0].Location; backups.IsRemote(named) {
			from = named[:strings.LastIndexByte(named, '/')]
		}
	}
	archive, err := source.OpenOwnArchive(ctx, nodes, from)
	if err != nil {
		return ""
	}
	defer archive.Close()
	if archive.Latest().Before(a.Archive.RecoveryPoint) {
		return ""
	}
	return from
}

// undoCommand returns a confirmed command 'actor undo' with some flags, and those with which this command reaches the
// archive. Printing it adds the address of the cluster, and the credentials.
func undoCommand(id actors.ActorID, source *cli.BackupSource, from string, flags ...string) string {
	target := id.Kind
	if id.Key != "" {
		target = id.String()
	}
	words := slices.Concat([]string{target}, flags, []string{"--yes"})
	if from != "" {
		words = append(words, "--from", from)
	}
	for _, file := range source.IdentityFiles {
		words = append(words, "--identity-file", file)
	}
	for i, word := range words {
		words[i] = term.Quote(word)
	}
	return "ringmaster actor undo " + strings.Join(words, " ")
}
