package calls

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/routes"
	"github.com/ringmaster/ringmaster/messages"
)

// prefixRequests is what the keys with one prefix count toward an end user's rate. They are in all partitions.
const prefixRequests = 10

// ownList lists the actors of an end user. It reads only the user's ranges of keys, so neither a page nor its
// cursor depends on other actors.
type ownList struct {
	reader  *directory.Reader
	user    *access.Identity
	limits  *auth.UserLimits
	fresh   directory.Freshness
	timeout time.Duration
}

// keyRange is one key, or all keys that continue a prefix.
type keyRange struct {
	text     string
	isPrefix bool
}

// compare orders ranges by their first keys: a key precedes the keys that continue it.
func (r keyRange) compare(other keyRange) int {
	switch {
	case r.text != other.text || r.isPrefix == other.isPrefix:
		return cmp.Compare(r.text, other.text)
	case r.isPrefix:
		return 1
	}
	return -1
}

// covers reports whether a range has all keys of one that does not precede it.
func (r keyRange) covers(later keyRange) bool {
	return r == later || (r.isPrefix && strings.HasPrefix(later.text, r.text))
}

// listable returns an identity with the keys of those grants of a user that allow a list.
func listable(user *access.Identity, q actors.ListQuery) *access.Identity {
	if len(user.Grants) == 0 {
		return user
	}
	needs := access.View
	if q.States {
		needs = access.ReadState
	}
	all := &access.Identity{}
	for _, g := range user.Grants {
		if g.AllowsActor(needs, actors.ActorID{Kind: q.Kind}, routes.Listing) {
			all.Keys = append(all.Keys, g.Keys...)
			all.KeyPrefixes = append(all.KeyPrefixes, g.KeyPrefixes...)
		}
	}
	return all
}

// ownRanges returns the user's keys that start with a prefix, in order and without overlaps.
func ownRanges(user *access.Identity, prefix string) (ranges []keyRange) {
	var all []keyRange
	for _, key := range user.Keys {
		if strings.HasPrefix(key, prefix) {
			all = append(all, keyRange{key, false})
		}
	}
	for _, own := range user.KeyPrefixes {
		switch {
		case strings.HasPrefix(own, prefix):
			all = append(all, keyRange{own, true})
		case strings.HasPrefix(prefix, own):
			all = append(all, keyRange{prefix, false}, keyRange{prefix, true})
		}
	}
	slices.SortFunc(all, keyRange.compare)
	for _, r := range all {
		if len(ranges) == 0 || !ranges[len(ranges)-1].covers(r) {
			ranges = append(ranges, r)
		}
	}
	return ranges
}

// page returns a page or a count.
func (l *ownList) page(ctx context.Context, q actors.ListQuery) (*directory.Listing, error) {
	if q.CountOnly && (q.Descending || q.States) {
		return nil, &actors.Error{Code: actors.CodeInvalid, Message: "a count has neither an order nor states"}
	}
	if _, err := q.Question(); err != nil {
		return nil, err
	}
	ranges := ownRanges(listable(l.user, q), q.Prefix)
	if q.Descending {
		slices.Reverse(ranges)
	}
	if err := l.admit(q, ranges); err != nil {
		return nil, err
	}
	all, stateBytes := &directory.Listing{}, 0
	ranges, offset, err := l.countRanges(ctx, q, ranges, all)
	if err != nil {
		return nil, err
	}
	q.Offset = offset
	q.WithTotal = false
	for _, r := range ranges {
		if q.Limit == 0 {
			all.Next = all.Actors[len(all.Actors)-1].GetKey()
			break
		}
		part, err := l.read(ctx, q, r)
		if err != nil {
			return nil, err
		}
		all.Count, all.LagMillis = all.Count+part.Count, max(all.LagMillis, part.LagMillis)
		all.Next = part.Next
		for _, a := range part.Actors {
			stateBytes += len(a.GetState())
			if stateBytes > actors.PageBytesMax && len(all.Actors) > 0 {
				all.Next = all.Actors[len(all.Actors)-1].GetKey()
				break
			}
			all.Actors = append(all.Actors, a)
		}
		if all.Next != "" {
			break
		}
		q.Offset = 0
		q.Limit -= len(part.Actors)
	}
	return all, nil
}

// countRanges counts the keys of as many ranges as the offset and the total need, and adds the total to a listing. It returns the
// ranges that the offset does not skip, and the offset within the first of them.
func (l *ownList) countRanges(
	ctx context.Context, q actors.ListQuery, ranges []keyRange, into *directory.Listing,
) (rest []keyRange, offset int, err error) {
	offset = q.Offset
	for i, r := range ranges {
		if !q.WithTotal && (offset == 0 || len(rest) > 0) {
			return append(rest, ranges[i:]...), offset, nil
		}
		counted, err := l.read(ctx, actors.ListQuery{Kind: q.Kind, First: q.First, Last: q.Last, CountOnly: true}, r)
		if err != nil {
			return nil, 0, err
		}
		into.Total += counted.Count
		into.LagMillis = max(into.LagMillis, counted.LagMillis)
		if len(rest) == 0 && uint64(offset) >= counted.Count {
			offset -= int(counted.Count)
		} else {
			rest = append(rest, r)
		}
	}
	return rest, offset, nil
}

func (l *ownList) admit(q actors.ListQuery, ranges []keyRange) error {
	requests := 0
	for _, r := range ranges {
		if r.isPrefix {
			requests += prefixRequests
		} else {
			requests++
		}
	}
	if q.WithTotal || q.Offset > 0 {
		requests *= 2 // the ranges are counted first
	}
	if p := l.limits.AdmitN(l.user, requests); p != nil {
		return httpio.ErrorOf(httpio.OverloadedReply(p))
	}
	return nil
}

func (l *ownList) read(ctx context.Context, q actors.ListQuery, r keyRange) (*directory.Listing, error) {
	q.Prefix = r.text
	if r.isPrefix {
		return l.readPrefix(ctx, q)
	}
	return l.readKey(ctx, q)
}

// readPrefix reads the keys that continue q.Prefix. The prefix itself is not among them.
func (l *ownList) readPrefix(ctx context.Context, q actors.ListQuery) (*directory.Listing, error) {
	switch {
	case q.Offset > 0:
		// An offset excludes After. Keys have no zero byte, so this is the lowest key that continues the prefix.
		q.First = max(q.First, q.Prefix+"\x01")
	case !q.Descending:
		q.After = max(q.After, q.Prefix)
	}
	list, err := l.reader.Page(ctx, q, l.fresh, l.timeout)
	if err == nil {
		list.Actors = slices.DeleteFunc(list.Actors, func(a *messages.ListedActor) bool { return a.GetKey() == q.Prefix })
	}
	return list, err
}

// readKey reads the actor with the key q.Prefix. If it exists, it is the first with that prefix in its partition.
func (l *ownList) readKey(ctx context.Context, q actors.ListQuery) (*directory.Listing, error) {
	key, found := q.Prefix, &directory.Listing{}
	if q.After != "" && (key == q.After || key < q.After != q.Descending) {
		return found, nil
	}
	if key < q.First || (q.Last != "" && key > q.Last) {
		return found, nil
	}
	reader := skipping(l.reader, func(partition uint64) bool { return partition != ring.Partition(q.Kind, key, l.reader.Partitions()) })
	list, err := reader.Page(ctx, actors.ListQuery{Kind: q.Kind, Prefix: key, Limit: 1, States: q.States}, l.fresh, l.timeout)
	if err != nil {
		return nil, err
	}
	found.LagMillis = list.LagMillis
	switch {
	case len(list.Actors) == 0 || list.Actors[0].GetKey() != key:
	case q.CountOnly:
		found.Count = 1
	default:
		found.Actors = list.Actors
	}
	return found, nil
}
