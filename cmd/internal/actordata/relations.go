package actordata

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Relation is an actor's subscription to a topic, or its watch of another actor.
type Relation struct{ bucket, key string }

// RelationOf returns the relation that a write begins or ends. It shares no text with the write.
func RelationOf(w *messages.BucketWrite) Relation {
	return Relation{strings.Clone(w.GetBucket()), string(w.GetKey())}
}

// Watched returns the actor of a watch; false for a subscription.
func (r Relation) Watched() (actors.ActorID, bool) {
	kind, key, _ := strings.Cut(r.key, "/")
	return actors.ActorID{Kind: kind, Key: key}, r.bucket == protocol.WatchedBucket
}

func (r Relation) String() string {
	if r.bucket == protocol.WatchedBucket {
		return "watch of " + r.key
	}
	return "subscription to " + r.key
}

// Relations maps the relations of an actor to the commands that get their messages or notices.
type Relations map[Relation]string

// Without returns the sorted relations that another set lacks.
func (all Relations) Without(other Relations) []Relation {
	sorted := slices.SortedStableFunc(maps.Keys(all), func(a, b Relation) int {
		return cmp.Or(cmp.Compare(a.bucket, b.bucket), cmp.Compare(a.key, b.key))
	})
	return slices.DeleteFunc(sorted, func(r Relation) bool { return other[r] != "" })
}

func isOwnRelation(bucket string) bool {
	return bucket == protocol.TopicsBucket || bucket == protocol.WatchedBucket
}

// with adds a relation to a set, which may be nil. value is a messages.Relation.
func (all Relations) with(r Relation, value []byte) Relations {
	if all == nil {
		all = Relations{}
	}
	stored := &messages.Relation{}
	_ = proto.Unmarshal(value, stored) // the master refuses a relation without a command, and the repair reports that
	all[r] = stored.GetMethod()
	return all
}

// after applies the writes of a turn.
func (all Relations) after(t *messages.Turn) Relations {
	for _, w := range t.GetBuckets() {
		switch r := (Relation{w.GetBucket(), string(w.GetKey())}); {
		case w.GetDeleted():
			delete(all, r)
		case isOwnRelation(r.bucket):
			all = all.with(r, w.GetValue())
		}
	}
	return all
}

// endingSends returns the sends with which a deletion has ended its actor's relations. They share no text with the turn.
func endingSends(t *messages.Turn) (sends []*messages.Send) {
	if !t.GetState().GetDeleted() {
		return nil
	}
	for _, s := range t.GetSends() {
		unsubscribes := s.GetKind() == protocol.TopicKind && s.GetMethod() == protocol.TopicUnsubscribe
		if unsubscribes || s.GetMethod() == protocol.UnwatchMethod {
			sends = append(sends, &messages.Send{Kind: strings.Clone(s.GetKind()), Key: strings.Clone(s.GetKey()), Payload: s.GetPayload()})
		}
	}
	return sends
}

// endedBy returns the relations that a trimmed turn has ended; nil unless it is a deletion.
func endedBy(t *messages.Turn) Relations {
	if !t.GetState().GetDeleted() {
		return nil
	}
	ended := Relations{}
	for _, s := range t.GetSends() {
		r := Relation{protocol.WatchedBucket, s.GetKind() + "/" + s.GetKey()}
		if s.GetKind() == protocol.TopicKind {
			r = Relation{protocol.TopicsBucket, s.GetKey()}
		}
		ended = ended.with(r, s.GetPayload())
	}
	return ended
}

// ReadRelations returns the relations that an actor has now.
func ReadRelations(ctx context.Context, c actors.Client, id actors.ActorID) (Relations, error) {
	all := Relations{}
	for step := (&messages.PutStep{ListRelations: true}); ; {
		result, err := sendAboutRelations(ctx, c, id, step, Options{DryRun: true})
		for _, r := range result.GetRelations() {
			all[Relation{r.GetBucket(), r.GetKey()}] = r.GetMethod()
		}
		if !result.GetPartial() {
			return all, err
		}
		step.After = result.GetPosition()
	}
}

// Relate makes an actor subscribe or watch with one of its commands.
func Relate(ctx context.Context, c actors.Client, id actors.ActorID, r Relation, command string, o Options) error {
	step := &messages.PutStep{Relate: &messages.OwnRelation{Bucket: r.bucket, Key: r.key, Method: command}}
	_, err := sendAboutRelations(ctx, c, id, step, o)
	return err
}

func sendAboutRelations(
	ctx context.Context, c actors.Client, id actors.ActorID, step *messages.PutStep, o Options,
) (*messages.PutResult, error) {
	step.Patch = &messages.PutPatch{KeepState: true}
	p := &putter{client: c, actor: Actor{Kind: id.Kind, Key: id.Key}, options: o, step: step}
	result, err := p.send(ctx)
	if actors.RejectionOf(err).GetCode() == protocol.PutConflict || (err == nil && !result.GetOfRelations()) {
		return nil, invalid("its master runs an older version of Ringmaster")
	}
	return result, err
}
