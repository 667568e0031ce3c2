package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

var otherHistoriesDesc = desc("other_histories",
	"Stopped members, and stores that this node has set aside, with acknowledged writes that the cluster may lack.")

func collectOtherHistories(ch chan<- prometheus.Metric, alerts []apitypes.Alert) {
	count := 0
	for _, a := range alerts {
		if a.Name == apitypes.AlertTwoHistories || a.Name == apitypes.AlertWritesSetAside {
			count++
		}
	}
	ch <- gaugeOf(otherHistoriesDesc, float64(count))
}
