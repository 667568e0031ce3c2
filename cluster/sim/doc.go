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
//   - Package consistency checks that the handlers explain the answers that clients got.
//   - Every committed entry is recorded and checked when the first replica applies it; see
//     internal/committed. Its turns run again, and must have the same effects. Clients'
//     answers, events, lists and the rows on all disks are compared with it.
//   - The journals of workflows are compared with the tasks, sends and timers in those entries;
//     see internal/workflows. A parked run is a violation.
//   - Every change of the ring's table, every Raft vote and every created or removed replica
//     is checked when it happens.
//   - [Result].Coverage counts what ran, and lists what did not.
//   - Each check can fail: [Defects] lists defects of the engine that simulations detect.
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
