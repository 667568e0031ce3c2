package subscription

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/messages"
)

// GapType is the type of the event which reports that events expired before their delivery, or
// that a recovery may have lost some. It has no key and no payload.
const GapType = "ringmaster.gap"

// outbound gives an event its ID. The time is part of it, because a restored or recovered
// partition uses positions again.
func outbound(partition uint64, e *messages.Event) *messages.OutboundEvent {
	row := e.GetEvent()
	index := e.GetPosition().GetIndex()
	number := e.GetPosition().GetNumber()
	if row.GetOriginIndex() != 0 {
		index = row.GetOriginIndex()
		number = row.GetOriginNumber()
	}
	partition = cmp.Or(row.GetOriginPartition(), partition)
	return &messages.OutboundEvent{Id: fmt.Sprintf("%d-%d-%d-%x", partition, index, number, row.GetTime()), Event: row}
}

// gapEvent returns the event for the newest gap of a cursor.
func gapEvent(partition uint64, c *messages.SubscriptionCursor) *messages.OutboundEvent {
	return &messages.OutboundEvent{
		Id:    fmt.Sprintf("%d-gap-%d-%x", partition, c.GetGaps(), c.GetLastGap()),
		Event: &messages.EventRow{Kind: c.GetSubscription().GetKind(), Type: GapType, Time: c.GetLastGap()},
	}
}

// PartitionOf returns the partition in an event's ID; 0: it is not an ID.
func PartitionOf(id string) uint64 {
	number, _, _ := strings.Cut(id, "-")
	p, err := strconv.ParseUint(number, 10, 32)
	if err != nil {
		return 0
	}
	return p
}
