package ringstore

import (
	"encoding/binary"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// The limiter of tasks keeps its grants under slow rates here, for its successors. Programs before feature level 5 lack
// the methods.

// GrantsKey is the key of the actor that has the grants.
const GrantsKey = "grants"

// Grant is a permit for a task name, or for one of its keys. Times are those by which the sessions of the system
// partition age. The encoding is the key of a bucket entry, so grants are sorted by their expiry.
type Grant struct {
	Expires, Time int64
	Task, Key     uint64
}

const (
	// grantsPage is how many grants a query reads, and a turn deletes, at a time.
	grantsPage = 5000
	// The log's time advances only with entries. A timer writes one at each beat, until the longest-lived grant has expired.
	beat, beats = 15 * time.Second, 4 * 61
)

var (
	grants = actors.NewBucket[*emptypb.Empty]("grants")

	// AddGrants stores grants, and deletes those that have expired by the time of the first one.
	AddGrants = actors.NewCommand[*wrapperspb.BytesValue, *emptypb.Empty](actors.SystemKind, "AddGrants")
	// ReadGrants returns a page of the grants that follow the given one. The last page is empty.
	ReadGrants = actors.NewQuery[*wrapperspb.BytesValue, *wrapperspb.BytesValue](actors.SystemKind, "ReadGrants")
	ageGrants  = actors.NewInternalCommand[*wrapperspb.UInt32Value, *emptypb.Empty](actors.SystemKind, "AgeGrants")
)

// EncodeGrants returns the request of [AddGrants] or [ReadGrants].
func EncodeGrants(list ...Grant) *wrapperspb.BytesValue {
	data, _ := binary.Append(nil, binary.BigEndian, list) // a Grant has a fixed size
	return wrapperspb.Bytes(data)
}

// DecodeGrants reverses [EncodeGrants].
func DecodeGrants(m *wrapperspb.BytesValue) []Grant {
	list := make([]Grant, len(m.GetValue())/binary.Size(Grant{}))
	_, _ = binary.Decode(m.GetValue(), binary.BigEndian, list) // the data is long enough
	return list
}

func (g Grant) entryKey() string { return string(EncodeGrants(g).GetValue()) }

func onAddGrants(tx *actors.Tx[*messages.Table], m *wrapperspb.BytesValue) (*emptypb.Empty, error) {
	list := DecodeGrants(m)
	if len(list) == 0 {
		return nil, nil
	}
	for _, key := range grantKeys(tx, "", Grant{Expires: list[0].Time}.entryKey()) {
		grants.Delete(tx, key)
	}
	for _, g := range list {
		grants.Put(tx, g.entryKey(), &emptypb.Empty{})
	}
	return onAgeGrants(tx, wrapperspb.UInt32(beats))
}

func onAgeGrants(tx *actors.Tx[*messages.Table], left *wrapperspb.UInt32Value) (*emptypb.Empty, error) {
	if n := left.GetValue(); n > 0 {
		ageGrants.Schedule(tx, wrapperspb.UInt32(n-1), actors.In(beat), actors.Named("beat"))
	}
	return nil, nil
}

func onReadGrants(v actors.View[*messages.Table], after *wrapperspb.BytesValue) (*wrapperspb.BytesValue, error) {
	keys := grantKeys(v, string(after.GetValue())+"\x00", "")
	return wrapperspb.Bytes([]byte(strings.Join(keys, ""))), nil
}

// grantKeys returns the first page of a range.
func grantKeys(from actors.Reader, low, high string) (keys []string) {
	for key := range grants.Range(from, low, high) {
		keys = append(keys, key)
		if len(keys) == grantsPage {
			break
		}
	}
	return keys
}
