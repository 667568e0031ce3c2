package delivery

import (
	"encoding/json"
	"fmt"
	"math"
	"math/bits"
	"sync"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// The default and the bounds of a feed's backlog in each partition. The default holds about 100,000 small changes,
// as many as a partition keeps events. An erasure scans the backlog on the loop, which sets the upper bound.
const (
	backlogDefault = 16 << 20
	backlogMin     = 1 << 20
	backlogMax     = 256 << 20
)

// feedBacklog checks the fields of a request that concern change feeds, and returns the limit of the backlog.
func (s *Service) feedBacklog(m *CreateRequest) (uint64, error) {
	switch {
	case !m.Changes && m.BacklogBytesMax != 0:
		return 0, invalid("only a change feed has a backlog; ask for changes, or leave the backlog out")
	case !m.Changes:
		return 0, nil
	case normal(m.From) == "now":
		return 0, invalid("a change feed always starts with a copy of the existing actors, not from now")
	case m.BacklogBytesMax != 0 && (m.BacklogBytesMax < backlogMin || m.BacklogBytesMax > backlogMax):
		return 0, invalid("the backlog of a partition must be from %d to %d MiB", backlogMin>>20, backlogMax>>20)
	case !feature.ChangeFeeds.InUse(s.engine.Table()):
		return 0, rejected("change feeds need feature level 4: once every node runs the new version, run 'ringmaster upgrade finalize'")
	case m.BacklogBytesMax == 0:
		return backlogDefault, nil
	}
	return uint64(m.BacklogBytesMax), nil
}

var changeTypes = map[messages.ChangeType]string{
	messages.ChangeType_CHANGE_TYPE_STATE_UNSPECIFIED: webhook.StatePut,
	messages.ChangeType_CHANGE_TYPE_ENTRY:             webhook.EntryPut,
	messages.ChangeType_CHANGE_TYPE_ENTRY_DELETED:     webhook.EntryDeleted,
	messages.ChangeType_CHANGE_TYPE_ACTOR_DELETED:     webhook.ActorDeleted,
	messages.ChangeType_CHANGE_TYPE_ACTOR_ERASED:      webhook.ActorErased,
	messages.ChangeType_CHANGE_TYPE_COPY_STARTED:      webhook.CopyStarted,
	messages.ChangeType_CHANGE_TYPE_COPY_ENDED:        webhook.CopyEnded,
	messages.ChangeType_CHANGE_TYPE_HEARTBEAT:         webhook.Heartbeat,
}

// postBatch makes one attempt to deliver a batch of changes. The request has the ID of its last event, because the
// next attempt may have further events.
func (s *Service) postBatch(to *messages.Subscription, batch *messages.ChangeBatch) error {
	types := s.typesOf(to.GetKind())
	events := make([]*webhook.Event, len(batch.GetChanges()))
	for i, c := range batch.GetChanges() {
		data := types.change(batch, c)
		if i == 0 {
			data.Previous = batch.GetFrom().GetVersion()
			data.PreviousCheckpoint = batch.GetPreviousCheckpoint()
		}
		if i == len(events)-1 {
			data.Checkpoint = batch.GetCheckpoint()
		}
		id := fmt.Sprintf("%d-%s", batch.GetPartition(), c.GetVersion())
		at := c.GetTime()
		if c.GetType() == messages.ChangeType_CHANGE_TYPE_HEARTBEAT {
			at = time.Now().UnixNano()
			id = fmt.Sprintf("%s-%x", id, at) // a gateway may drop repeated IDs
		}
		events[i] = envelope(id, to.GetKind(), c.GetKey(), changeTypes[c.GetType()], at)
		text, err := apitypes.JSONText(data)
		if err != nil {
			return err
		}
		events[i].Data = text
	}
	return send(s.life, s.transport, to, events[len(events)-1].ID, webhook.BatchContentType, events)
}

// valueTypes maps the buckets of a kind to the types of their values, and the empty name to the type of its states.
type valueTypes map[string]schema.Bucket

func valueTypesOf(b *actors.Behavior) valueTypes {
	types := schema.Buckets(b)
	types[""] = schema.Bucket{Own: b.State(), InFiles: true}
	return types
}

// typesOf returns the types that an export of a kind uses; none if this node lacks the kind.
func (s *Service) typesOf(kind string) valueTypes {
	if known, ok := s.types.Load(kind); ok {
		return known.(valueTypes)
	}
	types := valueTypes{}
	for _, b := range s.engine.Kinds() {
		if b.Kind() == kind {
			types = valueTypesOf(b)
		}
	}
	s.types.Store(kind, types)
	return types
}

func (t valueTypes) change(batch *messages.ChangeBatch, c *messages.Change) *webhook.Change {
	data := &webhook.Change{
		Partition: batch.GetPartition(), Version: c.GetVersion(), Bucket: c.GetBucket(), Entry: c.GetEntry(),
		BehaviorVersion: c.GetBehaviorVersion(),
	}
	if c.GetKey() != "" {
		data.Hash = hashText(ring.Position(c.GetKey()))
	}
	if protocol.IsTextKey(c.GetEntry()) {
		data.EntryText = string(c.GetEntry())
	}
	switch changeTypes[c.GetType()] {
	case webhook.StatePut, webhook.EntryPut:
		data.Value, data.Binary = t.value(c)
	case webhook.CopyEnded:
		first, last := hashesOf(batch.GetPartition(), uint64(batch.GetPartitions()))
		data.FirstHash = hashText(first)
		data.LastHash = hashText(last)
		data.Since = protocol.ChangeVersion(batch.GetTo().GetEpoch(), 0, 0)
	}
	return data
}

// value returns the JSON form of a change's value, and the binary form unless the JSON has all of it.
func (t valueTypes) value(c *messages.Change) (text json.RawMessage, binary []byte) {
	bucket := t[c.GetBucket()]
	mt := bucket.TypeOf(c.GetValue())
	if mt == nil {
		return nil, c.GetValue()
	}
	m := mt.New().Interface()
	if (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(c.GetValue(), m) != nil {
		return nil, c.GetValue()
	}
	text, err := apitypes.ProtoJSON(m)
	// Endpoints that were written for 0.6.0 expect the binary form of the types that it did not find.
	expected := !bucket.InFiles || mt != bucket.Own
	if err != nil || expected || proto.Size(m) != len(c.GetValue()) || changesInJSON(m, text) {
		return text, c.GetValue()
	}
	return text, nil
}

// inexactTypes remembers the results of hasInexactField, by descriptor.
var inexactTypes sync.Map

// hasInexactField reports whether a type has an Any, whose JSON omits unknown fields, or a Value, which is null when it is unset.
func hasInexactField(md protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	if seen[md.FullName()] || md.FullName().Parent() == "google.protobuf" {
		return md.FullName() == "google.protobuf.Any" || md.FullName() == "google.protobuf.Value"
	}
	seen[md.FullName()] = true
	for i := range md.Fields().Len() {
		if nested := md.Fields().Get(i).Message(); nested != nil && hasInexactField(nested, seen) {
			return true
		}
	}
	return false
}

// changesInJSON reports whether a message reads back as another. Reading is slow, so it reads only the types that may.
func changesInJSON(m proto.Message, text []byte) bool {
	md := m.ProtoReflect().Descriptor()
	inexact, known := inexactTypes.Load(md)
	if !known {
		inexact, _ = inexactTypes.LoadOrStore(md, hasInexactField(md, map[protoreflect.FullName]bool{}))
	}
	if !inexact.(bool) {
		return false
	}
	back := m.ProtoReflect().New().Interface()
	return protojson.Unmarshal(text, back) != nil || !proto.Equal(back, m)
}

func hashText(position uint64) string { return fmt.Sprintf("%016x", position) }

// hashesOf returns the first and the last position on the ring that ring.Partition maps to a partition.
func hashesOf(partition, count uint64) (first, last uint64) {
	start := func(p uint64) uint64 {
		position, _ := bits.Div64(p-1, count-1, count) // rounds up
		return position
	}
	if partition == count {
		return start(partition), math.MaxUint64
	}
	return start(partition), start(partition+1) - 1
}
