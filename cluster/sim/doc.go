// Package sim tests behaviors on simulated clusters. A simulation runs a whole cluster in
// one goroutine, in virtual time, from one seed. The nodes run the real engine; the network,
// disks, clocks and clients are simulated. Equal seeds give equal runs, so one command
// repeats any failure.
//
// A test of a behavior for a few seeds:
//
//	func TestBank(t *testing.T) {
//		sim.EachSeed(t, 5, func(t *testing.T, cfg sim.Config) {
//			cfg.Behaviors = []*actors.Behavior{bank.Behavior()}
//			sim.Test(t, cfg, nil)
//		})
//	}
//
// [TestScenario] runs a scenario, with the workloads, invariants and fakes of an application.
//
// # Two phases
//
// In the first phase, clients work while faults are injected. Then all faults end, and the
// cluster must recover: it must make progress, answer for every actor and end with equal
// replicas. See [Config].Scenario, [World.Invariant] and [World.Finally] for guarantees of your own.
//
// # Checks
//
//   - Package consistency checks that the handlers explain the answers that clients got. It skips some
//     histories, such as those of kinds with transactions; the checks of the log cover those.
//   - Every committed entry is recorded and checked when the first replica applies it; see
//     internal/committed. Its turns run again, and must have the same effects. Clients'
//     answers, events, lists and the rows on all disks are compared with it.
//   - No query misses a committed transaction, and [actors.ReadTogether] shows one moment.
//   - A handler sees only its own caller, and no turn times out because it waited in a queue.
//   - With generated requests or a scenario, no handler makes a function such as strings.Repeat panic, no node
//     refuses a turn as a bug, and no work still fails at the end.
//   - After the faults, no actor stays locked, every node serves every partition, and work whose
//     handler keeps failing is reported as failing.
//   - The journals of workflows are compared with the tasks, sends and timers in those entries;
//     see internal/workflows. A parked run is a violation.
//   - Every change of the ring's table, every Raft vote and every created or removed replica
//     is checked when it happens.
//   - [Result].Coverage counts what ran, and lists what did not.
//   - Each check can fail: [Defects] lists defects of the engine that simulations detect.
//
// [Result].Coverage.WarningDetails has the warnings about likely mistakes, which don't fail a run.
//
// # Generated requests
//
// Each request is the candidate with the rarest result on a copy of its actor, and actors that have just reached a new outcome
// get more requests. Fields get keys of existing actors, enum values, numbers on both sides of a handler's limits, and values
// from states, requests, replies and rejections. Each kind gets more keys of the shapes that it accepts. A caller is often an
// end user whom the key, the state or an earlier request names, including a presence member who has left. Further odd values
// are tried on copies, and sent if a handler fails.
//
// # Differences from a real cluster
//
// To cover more in short runs, a cluster has 8 partitions, uses a new node after 1 s and replaces a silent one after
// 8 s. With random faults, each limit of queues, logs and snapshots is low for half of the seeds. Wrong clocks are not
// corrected. 'ringmaster sim' chooses shared or separate logs for each seed; a test uses shared logs unless it sets
// [Config].SeparateLogs.
//
// # Determinism
//
// Equal seeds give equal runs only if the handlers and the test's body are deterministic, and if
// the body blocks only in virtual time. Only one simulation runs at a time in a process. A
// simulation is a queue of events. Each event is delivered to a node, whose actors then run until
// none has work, in an order drawn from the seed. No goroutine is scheduled, and no clock of the
// machine is read. Package testing/synctest would not do: its timers of one instant fire in
// random order.
//
// The delays of the simulated network, disks and processors are drawn from wide ranges, with rare
// outliers, so that seeds reach many different orders of events. Changing a range changes the run
// of every seed. Gossip is a model, because memberlist draws from global random numbers, and so
// are sockets. Tests with real processes cover both; see package chaos.
package sim
