package metrics

import (
	"runtime/metrics"

	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Usage returns the fsync times of a store and the memory of the process, for the dashboard.
func Usage(store *storage.Store) (fsync apitypes.Histogram, memoryBytes uint64) {
	sample := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(sample)
	return apitypes.Histogram(store.Metrics().SyncSeconds), sample[0].Value.Uint64() - sample[1].Value.Uint64()
}
