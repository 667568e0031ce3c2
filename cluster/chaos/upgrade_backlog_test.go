package chaos

import (
	"fmt"
	"net/http"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
)

// backlogSize is the number of waiting sends of each sender.
const backlogSize = 2 * app.FloodSize

// backlogs is a cluster of the life test's application, in which accounts have sends that wait for closed queues.
type backlogs struct {
	*operating
	// receivers maps each sender to its receiver.
	receivers map[string]string
}

// upgradeBacklogs lets each program deliver the backlogs that the other has written. The newer one does so in a mixed cluster.
func upgradeBacklogs(t *testing.T, older, newer string) {
	u := &backlogs{operating: startOperating(t, ProcessConfig{Program: older, Nodes: 3, Partitions: upgradePartitions})}
	u.build("older")
	u.restart(newer, "n1", "n2")
	u.wait("senders with masters of both programs", func() bool {
		masters := u.mastersOfSenders()
		return slices.Contains(masters, "n3") && (slices.Contains(masters, "n1") || slices.Contains(masters, "n2"))
	})
	u.drain()

	u.restart(newer, "n3")
	u.build("newer")
	u.restart(older, u.p.Nodes()...)
	u.drain()
}

// build gives each group two senders, one of which shares a tag with its receiver. Two masters write each backlog.
func (u *backlogs) build(prefix string) {
	u.t.Helper()
	u.receivers = map[string]string{}
	groups := u.groupsByPartition()
	covered := map[uint64]bool{groups[ring.SystemPartition]: true}
	for i := 0; len(covered) < len(slices.Compact(slices.Clone(groups))); i++ {
		tag := fmt.Sprintf("{%s%d}", prefix, i)
		group := groups[ring.Partition("account", tag, upgradePartitions)]
		elsewhere := fmt.Sprint(prefix, "-queue", i)
		if !covered[group] && groups[ring.Partition("account", elsewhere, upgradePartitions)] != group {
			covered[group] = true
			u.receivers[tag+"local"] = tag + "queue"
			u.receivers[tag+"remote"] = elsewhere
		}
	}
	u.flood(0)
	u.require(forEach(u.p.Nodes(), u.p.Kill))
	u.require(forEach(u.p.Nodes(), func(node string) error { return u.p.Start(u.ctx, node) }))
	u.awaitNodes()
	u.flood(app.FloodSize)
}

func (u *backlogs) flood(first int) {
	u.t.Helper()
	for sender, receiver := range u.receivers {
		u.must("account/"+sender+"/Flood", fmt.Sprintf(`{"id":"1","amount":%d,"accounts":[%q]}`, first, receiver), &struct{}{})
	}
}

type partitionReport struct {
	Master       string
	SendsWaiting int `json:"sends_waiting"`
}

// partitions returns what the master of each partition reports. A partition without one is empty.
func (u *backlogs) partitions() []partitionReport {
	u.t.Helper()
	all := make([]partitionReport, upgradePartitions+1)
	for i, address := range u.p.Addresses() {
		var status struct{ Partitions []partitionReport }
		u.wait("the status", func() bool { return ask(u.ctx, http.MethodGet, address, "/v1/status", nil, &status) == nil })
		for number, p := range status.Partitions {
			if p.Master == u.p.Nodes()[i] {
				all[number] = p
			}
		}
	}
	return all
}

func (u *backlogs) sendsWaiting() (total int) {
	for _, p := range u.partitions() {
		total += p.SendsWaiting
	}
	return total
}

func (u *backlogs) mastersOfSenders() (masters []string) {
	partitions := u.partitions()
	for sender := range u.receivers {
		masters = append(masters, partitions[ring.Partition("account", sender, upgradePartitions)].Master)
	}
	return masters
}

// drain opens the queues, and checks that each takes all its items once and in order.
func (u *backlogs) drain() {
	u.t.Helper()
	total := backlogSize * len(u.receivers)
	u.wait("the masters to report the whole backlog", func() bool { return u.sendsWaiting() == total })
	u.t.Logf("%d sends wait at %q", total, u.mastersOfSenders())
	for _, receiver := range u.receivers {
		u.must("account/"+receiver+"/Deposit", `{"id":"1"}`, &struct{}{})
	}
	u.run("failing", "retry", "--all", "account")
	for _, receiver := range u.receivers {
		u.wait("the last item of "+receiver, func() bool { return u.booked(receiver, fmt.Sprint("item", backlogSize-1)) > 0 })
	}
	u.wait("the end of all sends", func() bool { return u.sendsWaiting() == 0 })
	for _, receiver := range u.receivers {
		var account struct {
			Balance int64 `json:",string"`
		}
		u.must("account/"+receiver+"/State", `{}`, &account)
		if misplaced := u.booked(receiver, "misplaced"); account.Balance != backlogSize || misplaced > 0 {
			u.t.Errorf("account/%s took %d of %d items, %d of them out of order", receiver, account.Balance, backlogSize, misplaced)
		}
	}
}

// booked returns how often an account has booked an entry.
func (u *backlogs) booked(account, name string) int64 {
	u.t.Helper()
	var entry struct {
		Times int64 `json:",string"`
	}
	u.must("account/"+account+"/Lookup", fmt.Sprintf(`{"id":"1/%s"}`, name), &entry)
	return entry.Times
}
