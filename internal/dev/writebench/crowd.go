//go:build linux

package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/internal/sched"
)

// A crowd is many members of one room. They run in further processes, because one can't open enough files. In the end, n1 is killed.
// Half of its clients resume at other nodes, and the others vanish.

const (
	crowdPartMax = 10_000
	// crowdIdle is how long the crowd idles before its memory is measured.
	crowdIdle = 12 * time.Second
)

func vanishes(client int) bool { return client%(2*nodeCount) == 0 }

// crowdPart runs some members. It prints an empty line once all have joined, and for each broadcast once all have it.
func crowdPart(countText string, addresses []string) {
	count, _ := strconv.Atoi(countText)
	var arrivals atomic.Int64
	arrive := func() {
		if arrivals.Add(1)%int64(count) == 0 {
			fmt.Println()
		}
	}
	joining := make(chan struct{}, 128)
	for client := range count {
		joining <- struct{}{}
		go stayInRoom(client, addresses, arrive, func() { <-joining })
	}
	select {}
}

func stayInRoom(client int, addresses []string, arrive, joined func()) {
	session := rand.Text()
	for attempt, member := 0, false; !member || !vanishes(client); attempt++ {
		node := client % nodeCount
		if member {
			node = 1 + (client/(2*nodeCount)+attempt)%(nodeCount-1)
		}
		s, err := dialSocket(context.Background(), addresses[node])
		if err != nil {
			time.Sleep(100 * time.Millisecond)
			continue
		}
		s.send(`{"type":"hello","session":%q}`, session)
		s.send(`{"type":"join","id":1,"kind":"room","key":"0","attempt":%d,"resume":%t}`, attempt, member)
		err = s.await("joined")
		attached := err == nil
		if attached && !member {
			member = true
			joined()
			arrive()
		}
		for err == nil {
			err = s.await(`"broadcast"`)
			if err == nil {
				arrive()
			}
		}
		s.Close()
		// Only the kill may end a membership's socket.
		if strings.Contains(err.Error(), "not_member") || (attached && strings.Contains(err.Error(), "the server sent")) {
			log.Fatalf("member %d: %v", client, err)
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// A crowd is the processes with its members.
type crowd struct {
	reports   []*bufio.Reader
	vanishing uint64
}

func (c *crowd) start(r *run, count int) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(r.ctx, self, append([]string{"crowd", strconv.Itoa(count)}, r.addresses...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	c.reports = append(c.reports, bufio.NewReader(out))
	for client := range count {
		if vanishes(client) {
			c.vanishing++
		}
	}
	r.closeLater(func() { _ = cmd.Wait() }) // the end of the run kills it
	return cmd.Start()
}

func (c *crowd) await() error {
	for _, reports := range c.reports {
		if _, err := reports.ReadString('\n'); err != nil {
			return fmt.Errorf("a part of the crowd has ended: %w", err)
		}
	}
	return nil
}

// addressCrowd broadcasts to a crowd. A call ends when all members have its message.
func addressCrowd(r *run) error {
	before, errBefore := r.cluster.usage()
	began := time.Now()
	c := &crowd{}
	for left := r.size; left > 0; left -= crowdPartMax {
		if err := c.start(r, min(left, crowdPartMax)); err != nil {
			return err
		}
	}
	errJoin := c.await()
	took := time.Since(began)
	errIdle := sched.Sleep(r.ctx, crowdIdle)
	after, errAfter := r.cluster.usage()
	speaker, errSpeaker := ringmasterDialect.enter(r, 1, 0)
	if err := errors.Join(errBefore, errJoin, errIdle, errAfter, errSpeaker); err != nil {
		return err
	}
	if err := speaker.await("joined"); err != nil {
		return err
	}
	var grown int64
	for i := range after {
		grown += after[i].Resident - before[i].Resident
	}
	fmt.Fprintf(os.Stderr, "%d members joined in %.1f s; each takes %.1f KiB of RSS\n",
		r.size, took.Seconds(), float64(grown>>10)/float64(r.size))
	go func() { r.fail(speaker.await("the end of the run")) }()
	r.load.Go(func() error {
		speaker.send(ringmasterDialect.publish, 0, 0, padding)
		return c.await()
	})
	r.verify = func() error { return c.loseNode(r) }
	return nil
}

// loseNode kills n1, and checks that exactly the members that vanish leave.
func (c *crowd) loseNode(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.ctx, time.Minute)
	defer cancel()
	killed := time.Now()
	errKill := r.cluster.processes[0].cmd.Process.Kill()
	_, errWait := departures.WaitUntil(ctx, conn, "0", nil, func(n number) bool { return n.GetValue() >= c.vanishing })
	took := time.Since(killed)
	errIdle := sched.Sleep(ctx, crowdIdle)
	left, errLeft := departures.Call(ctx, conn, "0", nil)
	stayed, errStayed := memberCount.Call(ctx, conn, "0", nil)
	if err := errors.Join(errKill, errWait, errIdle, errLeft, errStayed); err != nil {
		return err
	}
	if left.GetValue() != c.vanishing || stayed.GetValue()+c.vanishing != uint64(r.size)+1 {
		return fmt.Errorf("%d members vanished, but %d left and %d stayed", c.vanishing, left.GetValue(), stayed.GetValue())
	}
	fmt.Fprintf(os.Stderr, "after kill -9, the %d members that vanished left within %.1f s, and no others\n", c.vanishing, took.Seconds())
	return nil
}
