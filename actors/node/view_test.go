package node

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

func TestGroupReportIsDividedAmongItsPartitions(t *testing.T) {
	v := &view{table: &messages.Table{PartitionCount: 8}}
	got := v.perPartition([]*messages.ReplicaReport{
		{Partition: 1, Turns: 3},
		{Partition: 4, Others: 1, Turns: 12, Figures: []*messages.PartitionFigures{{Turns: 5}, {Turns: 7}}},
	})
	want := []*messages.ReplicaReport{{Partition: 1, Turns: 3}, {Partition: 4, Turns: 5}, {Partition: 5, Turns: 7}}
	if !slices.EqualFunc(got, want, func(a, b *messages.ReplicaReport) bool { return proto.Equal(a, b) }) {
		t.Errorf("got %v, want %v", got, want)
	}
}
