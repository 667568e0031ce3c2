package journal

import (
	"math"
)

// DropLeftovers deletes a slice of the reports and unreceived signals of a run that has ended, and reports whether
// all are gone. The signals for the next run stay.
func DropLeftovers(tx Tx) (done bool) {
	left := SliceBytes
	drop := func(bucket, low, high string) {
		var keys []string
		for key, value := range encoded(bucket).Range(tx, low, high) {
			if left <= 0 {
				break
			}
			keys = append(keys, key)
			left -= ReadBytes + len(value.ProtoReflect().GetUnknown())
		}
		for _, key := range keys {
			encoded(bucket).Delete(tx, key)
		}
	}
	for name := firstSignalName(tx, ""); name != ""; name = firstSignalName(tx, signalKey(name, math.MaxUint64)) {
		drop(signals.String(), signalKey(name, 0), signalKey(name, tx.State.GetNext().GetAfterSignal()+1))
	}
	for _, bucket := range []string{reports.String(), attemptBases.String(), reportRange.String()} {
		drop(bucket, "", "")
	}
	return left > 0
}

// firstSignalName returns the name of the first signal from a key on, or "".
func firstSignalName(tx Tx, from string) string {
	for _, s := range signals.Range(tx, from, "") {
		return s.GetName()
	}
	return ""
}
