package protocol

import (
	"fmt"
	"regexp"
	"strings"
)

// A run of a workflow deals the items of a map to workers: actors of its own kind, on all partitions.

const (
	// MapWorkers is the number of workers of a map. It covers the nodes of a large cluster, and a stop fits into a turn.
	MapWorkers = 128
	// MapWorkerPrefix starts the key of each worker.
	MapWorkerPrefix = "map:"
	// PastMaps takes the place of a step's ID in the keys of actors that stand for all earlier workers of their partition.
	// Erasing such an actor purges what those workers have left in logs and files.
	PastMaps = "00000000-0000-0000-0000-000000000000"
)

var mapWorkerKey = regexp.MustCompile(`^map:[0-9a-f-]{36}:\d+$`)

// MapWorkerKey returns the key of one worker of the map with this step ID.
func MapWorkerKey(stepID string, worker uint32) string {
	return fmt.Sprintf("%s%s:%d", MapWorkerPrefix, stepID, worker)
}

// IsMapWorker reports whether an actor of a workflow's kind is a worker.
func IsMapWorker(key string) bool {
	return strings.HasPrefix(key, MapWorkerPrefix) && mapWorkerKey.MatchString(key)
}

// IsPastMaps reports whether a key has [PastMaps]. An erasing turn sends to worker 0 of them, and its master repeats that
// send for each other partition.
func IsPastMaps(key string) bool { return strings.HasPrefix(key, MapWorkerPrefix+PastMaps) }

// HidesMapWorker reports whether a list of a workflow's actors leaves out a key. Only a prefix of their own lists workers.
func HidesMapWorker(prefix, key string) bool {
	return !strings.HasPrefix(prefix, MapWorkerPrefix) && IsMapWorker(key)
}

// AllMapWorkers returns the key with which a list of tasks selects the items of a map.
func AllMapWorkers(stepID string) string { return MapWorkerPrefix + stepID + ":*" }

// SelectedKeys returns the keys that a list of tasks selects with a key; see [AllMapWorkers].
func SelectedKeys(key string) []string {
	keys := []string{key}
	if prefix, ok := strings.CutSuffix(key, ":*"); ok && IsMapWorker(prefix+":0") {
		for worker := range MapWorkers {
			keys = append(keys, fmt.Sprintf("%s:%d", prefix, worker))
		}
	}
	return keys
}
