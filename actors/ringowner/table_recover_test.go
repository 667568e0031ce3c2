package ringowner

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func TestRecoveryIsRecordedOnceNoLostReplicaIsListed(t *testing.T) {
	left := &messages.ReplicaAddress{NodeId: "n1", ReplicaId: 1}
	lost := &messages.ReplicaAddress{NodeId: "n2", ReplicaId: 2}
	added := &messages.ReplicaAddress{NodeId: "n3", ReplicaId: 3}
	for _, c := range []struct {
		replicas []*messages.ReplicaAddress
		want     bool
	}{
		{[]*messages.ReplicaAddress{left}, true},
		{[]*messages.ReplicaAddress{left, added}, true},
		{[]*messages.ReplicaAddress{left, lost}, false},
		{[]*messages.ReplicaAddress{added}, false},
	} {
		if got := recoveryRecorded(&messages.Assignment{Replicas: c.replicas}, left, map[string]bool{"n2": true}); got != c.want {
			t.Errorf("with %v: got %t, want %t", c.replicas, got, c.want)
		}
	}
}
