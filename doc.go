// Package ringmaster has no code: it says where to start. Ringmaster runs actors whose state is replicated and updated
// exactly once, and durable workflows that are plain Go functions.
//
// Most programs import two packages:
//
//   - [github.com/ringmaster/ringmaster/actors] defines behaviors and calls actors. Read its overview first.
//   - [github.com/ringmaster/ringmaster/cmd] gives a program the whole command line, including 'dev' and 'node'.
//
// Add these when you need them:
//
//   - [github.com/ringmaster/ringmaster/actors/workflow] defines and calls workflows.
//   - [github.com/ringmaster/ringmaster/actors/actorstest] runs behaviors and workflows in unit tests.
//   - [github.com/ringmaster/ringmaster/actors/scenario] and [github.com/ringmaster/ringmaster/cluster/sim] test them under faults.
//   - [github.com/ringmaster/ringmaster/cluster/client] calls actors from another Go program.
//   - [github.com/ringmaster/ringmaster/cluster] runs a node inside your own server.
//   - [github.com/ringmaster/ringmaster/cluster/webhook] runs tasks in other languages, and receives events.
//
// docs/reference/packages.md lists all packages for users, and docs/README.md the manual. Skip every package whose first
// sentence says that it is part of the engine.
package ringmaster
