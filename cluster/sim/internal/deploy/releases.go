package deploy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/messages"
)

var releases = [...]committed.Release{committed.PreviousRelease, committed.NewRelease}

func other(r committed.Release) committed.Release {
	if r == committed.PreviousRelease {
		return committed.NewRelease
	}
	return committed.PreviousRelease
}

// handler names a method or a task. Without a name, it stands for its kind.
type handler struct {
	kind, name string
	task       bool
}

func (h handler) String() string {
	switch {
	case h.name == "":
		return "the kind " + h.kind
	case h.task:
		return "the task " + h.kind + "." + h.name
	}
	return "the method " + h.kind + "." + h.name
}

// missing returns what a release lacks to run a handler: its kind, or the handler itself.
func (r *Rollout) missing(release committed.Release, h handler) (_ handler, lacks bool) {
	b := r.Log.BehaviorsOf(release)[h.kind]
	if b == nil {
		return handler{kind: h.kind}, !actors.ReservedKind(h.kind)
	}
	_, has := b.Method(h.name)
	if h.task {
		_, has = b.Work(h.name)
	}
	return h, !has && h.name != ""
}

// masterRelease returns the release of an actor's master; "" if it has none.
func (r *Rollout) masterRelease(id actors.ActorID) committed.Release {
	return r.started[r.Fleet.MasterOf(r.Log.PartitionOf(id))]
}

// Served returns the behaviors of the kinds that every node has.
func (r *Rollout) Served() []*actors.Behavior {
	if !r.inUse(committed.NewRelease) {
		return r.Log.Previous
	}
	return slices.DeleteFunc(slices.Clone(r.Log.Behaviors), func(b *actors.Behavior) bool {
		return r.inUse(committed.PreviousRelease) && r.Log.BehaviorsOf(committed.PreviousRelease)[b.Kind()] == nil
	})
}

// lacksText is part of each error that Explain has explained. Unlike a type, it survives every way of
// wrapping the error.
func lacksText(release committed.Release) string { return fmt.Sprintf("the %s lacks ", release) }

// Explain reports whether a node may refuse a call because one release lacks its kind, method or index.
// It then adds that to the reply.
func (r *Rollout) Explain(c *messages.Call, reply *messages.Reply) bool {
	q := c.GetQuestion()
	find := cmp.Or(q.GetFind(), q.GetPage().GetFind())
	list := cmp.Or(q.GetList(), q.GetPage().GetList())
	if code := reply.GetCode(); code != messages.Code_CODE_NOT_FOUND && (find == nil || code != messages.Code_CODE_INVALID) {
		return false
	}
	asked := handler{kind: cmp.Or(c.GetKind(), find.GetKind(), list.GetKind(), q.GetIndexes().GetKind()), name: c.GetMethod()}
	lack := func(release committed.Release) string {
		if h, lacks := r.missing(release, asked); lacks {
			return h.String()
		}
		if find != nil {
			if _, err := r.Log.BehaviorsOf(release)[asked.kind].Select(find, q.GetPage().GetDescending()); err != nil {
				return "an index of " + asked.kind
			}
		}
		return ""
	}
	for _, release := range releases {
		if what := lack(release); what != "" && lack(other(release)) == "" {
			reply.Message += fmt.Sprintf(" (%s%s of the %s)", lacksText(release), what, other(release))
			return true
		}
	}
	return false
}

// Explained reports whether an error is a refusal that Explain has explained.
func Explained(err error) bool {
	return refusedBy(committed.PreviousRelease, err) || refusedBy(committed.NewRelease, err)
}

func refusedBy(release committed.Release, err error) bool {
	return err != nil && strings.Contains(err.Error(), lacksText(release))
}

// Excuses reports whether a client must expect an error. Clients that need the new release come and go
// with it, but those that need the previous one fail once the upgrade is complete.
func (r *Rollout) Excuses(err error) bool {
	return refusedBy(committed.PreviousRelease, err) || (refusedBy(committed.NewRelease, err) && (!r.done || r.Plan != Upgrade))
}
