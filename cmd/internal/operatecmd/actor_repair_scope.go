package operatecmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/pointintime"
)

// repairScope has the flags of all repairs. Most limit what it may change.
type repairScope struct {
	// id has no key for a whole kind.
	id actors.ActorID
	// only and except have actors as KIND/KEY, sorted.
	only, except       []string
	split, approximate bool
	output             cli.Output
	memory             repairMemory
	// unseen has the actors of only and except that the repair has not found in its source.
	unseen  map[actors.ActorID]bool
	revived revivals
}

func (s *repairScope) addScopeFlags(c *cobra.Command) {
	s.output.AddFlags(c)
	f := c.Flags()
	f.StringArrayVar(&s.only, "only", nil, "select only this `actor` of the kind, as KIND/KEY; repeatable")
	f.StringArrayVar(&s.except, "except", nil, "never change this `actor`, as KIND/KEY; repeatable")
	f.BoolVar(&s.split, "split-transactions", false, "put each actor back separately, even if that undoes only a part of a transaction")
	f.BoolVar(&s.approximate, "approximate", false, "accept a time near which a wrong clock has left changes undated")
	s.memory.limit = repairMemoryDefault
	f.Var(cli.SizeFlag(&s.memory.limit, 1), "memory", "limit of the transactions and turns that the command keeps in memory")
	f.Lookup("memory").DefValue = "1GiB"
	cli.DisableVariables(f, "only", "except", "split-transactions", "approximate", "memory")
}

// parse reads the argument KIND[/KEY], and checks the flags.
func (s *repairScope) parse(arg string) (err error) {
	s.id, err = kindOrActor(arg)
	if err := cmp.Or(err, s.output.Check()); err != nil {
		return err
	}
	s.revived = revivals{}
	s.unseen = map[actors.ActorID]bool{}
	for i, name := range slices.Concat(s.only, s.except) {
		id, err := kindOrActor(name)
		s.unseen[id] = true
		switch {
		case err != nil || id.Key == "" || strings.Contains(id.Key, ","+id.Kind+"/"):
			return exit.Errorf(exit.Usage, "--only and --except take one actor as KIND/KEY, not %q; repeat the flag for several", name)
		case i < len(s.only) && (id.Kind != s.id.Kind || s.id.Key != ""):
			return exit.Errorf(exit.Usage, "--only %q needs its kind as the argument, not %q", name, arg)
		}
	}
	slices.Sort(s.only)
	slices.Sort(s.except)
	return nil
}

// see notes that the source of the repair has an actor.
func (s *repairScope) see(id actors.ActorID) { delete(s.unseen, id) }

// checkNames rejects an actor that is neither in the source nor in the cluster. A mistyped --except would protect nothing.
func (s *repairScope) checkNames(ctx context.Context, cluster actors.Directory) error {
	for _, id := range slices.SortedFunc(maps.Keys(s.unseen), rows.CompareActors) {
		flag := "--only"
		if s.spares(id) {
			flag = "--except"
		}
		// After another error, the actor may be damaged. The repair reports a cluster that is unavailable.
		if _, err := cluster.ReadActor(ctx, id); actors.CodeOf(err) == actors.CodeNotFound {
			return exit.Errorf(exit.NotFound, "%s %q names no actor, so nothing was changed; "+
				"write one KIND/KEY for each flag, with its exact case and without wildcards", flag, id.String())
		}
	}
	return nil
}

// names reports whether the argument and --only include an actor.
func (s *repairScope) names(id actors.ActorID) bool {
	if len(s.only) == 0 {
		return id.Kind == s.id.Kind && (s.id.Key == "" || id.Key == s.id.Key)
	}
	_, found := slices.BinarySearch(s.only, id.String())
	return found
}

// spares reports whether --except names an actor.
func (s *repairScope) spares(id actors.ActorID) bool {
	_, found := slices.BinarySearch(s.except, id.String())
	return found
}

const sparedText = "--except names it"

// scopeFlags returns the flags as they were given.
func (s *repairScope) scopeFlags() (flags []string) {
	for _, name := range s.only {
		flags = append(flags, "--only", name)
	}
	for _, name := range s.except {
		flags = append(flags, "--except", name)
	}
	if s.split {
		flags = append(flags, "--split-transactions")
	}
	if s.approximate {
		flags = append(flags, "--approximate")
	}
	if s.memory.limit != repairMemoryDefault {
		flags = append(flags, "--memory", strconv.Itoa(s.memory.limit))
	}
	return flags
}

// refuseDoubt returns the error for a time that could cost earlier changes, unless the user accepts that.
func (s *repairScope) refuseDoubt(flag string) error {
	if s.approximate {
		return nil
	}
	return exit.Errorf(exit.Check, "this could discard changes from before --%s, so nothing was changed; "+
		"choose a time outside that period, or add --approximate and check the dry run", flag)
}

// splitText says how a repair that undoes the parts of some actors splits a transaction; empty if it does not.
func splitText(tx *pointintime.Transaction, undoes func(actors.ActorID) bool) string {
	var gone, left []string
	for _, part := range tx.Parts {
		if part.Changed && undoes(part.Actor) {
			gone = append(gone, part.Actor.String())
		} else if part.Changed {
			left = append(left, part.Actor.String())
		}
	}
	if tx.Decided.IsZero() {
		left = append(left, "its last actors")
	}
	if len(gone) == 0 || len(left) == 0 {
		return ""
	}
	return term.Printable("this repair undoes it at " + strings.Join(gone, ", ") + ", but not at " + strings.Join(left, ", "))
}
