package ring

import (
	"strconv"
	"strings"
)

// subscriptionKind is actors.SubscriptionKind. Its keys are not hashed: a subscription has one
// cursor in each partition, beside the events that it reads.
const subscriptionKind = "ringmaster-subscription"

// CursorKey returns the key of a subscription's cursor in a partition.
func CursorKey(partition uint64, name string) string {
	return strconv.FormatUint(partition, 10) + "/" + name
}

// CursorPartition returns the partition in a key from [CursorKey], and 1 for other keys.
func CursorPartition(key string) uint64 {
	number, _, _ := strings.Cut(key, "/")
	if p, err := strconv.ParseUint(number, 10, 32); err == nil && p > 0 {
		return p
	}
	return 1
}
