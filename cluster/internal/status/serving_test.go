package status

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestReadyForWorkingPartitions(t *testing.T) {
	for _, test := range []struct {
		about  string
		change func(*apitypes.Status)
		want   bool
	}{
		{"a partition has no master", func(*apitypes.Status) {}, true},
		{"the ring owner counts its replica as missing", func(s *apitypes.Status) { s.MissingReplicas, s.Lacks = 1, "missing" }, true},
		{"the ring owner is gone too", func(s *apitypes.Status) { s.MissingReplicas, s.Lacks, s.Health = 2, "missing", nil }, true},
		{"no ring owner has reported", func(s *apitypes.Status) { s.Lacks, s.Health, s.Partitions[0].Master = "unknown", nil, "" }, true},
		{"the ring owner is about to report", func(s *apitypes.Status) { s.Lacks, s.Health = "unknown", nil }, false},
		{"its replica of that partition has failed", func(s *apitypes.Status) { s.Partitions[2].Role = apitypes.RoleStopped }, true},
		{"it is behind in a partition that works", func(s *apitypes.Status) { s.MissingReplicas, s.Lacks = 2, "missing" }, false},
		{"its replica of a working partition has failed", func(s *apitypes.Status) { s.Partitions[1].Role = apitypes.RoleStopped }, false},
		{"only the ring's partition works", func(s *apitypes.Status) { s.Partitions[1].Master = "" }, false},
		{"it reaches no master", func(s *apitypes.Status) { s.Members[1].Linked = false }, false},
		{"it was removed", func(s *apitypes.Status) { s.Lacks = "not a member" }, false},
		{"it drains", func(s *apitypes.Status) { s.Draining = true }, false},
		{"its engine has stopped", func(s *apitypes.Status) { s.Failure = "disk" }, false},
	} {
		s := &apitypes.Status{
			Name: "a", ClusterID: "c", Epoch: 1, Members: []apitypes.MemberStatus{{Name: "a", Linked: true}, {Name: "b", Linked: true}},
			Health: &apitypes.HealthStatus{Partitions: []apitypes.PartitionHealth{{ID: 2}}},
		}
		for id, master := range []string{"b", "b", ""} {
			s.Partitions = append(s.Partitions,
				apitypes.PartitionStatus{ID: uint64(id), Master: master, Role: apitypes.RoleSlave, Replicas: []string{"a", "b", "c"}})
		}
		test.change(s)
		if got := readyForWorkingPartitions(s); got != test.want {
			t.Errorf("%s: got %t, want %t", test.about, got, test.want)
		}
	}
}

func TestNodeWithoutMastersIsALastResort(t *testing.T) {
	statusOf := func(name, master string) *apitypes.Status {
		s := &apitypes.Status{Name: name, ClusterID: "c", Epoch: 1, Members: []apitypes.MemberStatus{{Name: "a"}, {Name: "b"}}}
		for i := range s.Members {
			s.Members[i].Self = s.Members[i].Name == name
			s.Members[i].Linked = s.Members[i].Self
		}
		for id := range uint64(2) {
			s.Partitions = append(s.Partitions, apitypes.PartitionStatus{ID: id, Master: master, Role: apitypes.RoleSlave})
		}
		return s
	}
	for _, test := range []struct {
		about              string
		other              *apitypes.Status
		neverReady, drains bool
		want               bool
	}{
		{about: "the other node is down", want: true},
		{about: "the other node has no masters either", other: statusOf("b", ""), want: true},
		{about: "it is cut off from a node that works", other: statusOf("b", "b")},
		{about: "it was never ready", neverReady: true},
		{about: "it drains", drains: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := New(Config{Get: func(_ context.Context, _, _ string, into any) error {
				if test.other == nil {
					return errors.New("connection refused")
				}
				*into.(*apitypes.Status) = *test.other
				return nil
			}})
			if !test.neverReady {
				close(r.ready)
			}
			s := statusOf("a", "")
			s.Draining = test.drains
			if got := r.serving(s); got != test.want {
				t.Errorf("%s: got %t, want %t", test.about, got, test.want)
			}
		})
	}
}
