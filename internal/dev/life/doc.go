// Package life tests the whole life of a cluster on real processes. 'make life' runs it.
//
// A workload uses each feature of package app without a pause. Meanwhile a seeded story takes
// one action after another: a fault of a machine, or something that an operator does with the
// command line. It starts on the newest release of Ringmaster, and upgrades. A ledger
// outside the cluster knows only what callers were told. After each action, the same laws must hold:
//
//	once          Every acknowledged effect is there once. Only a loss that was announced is allowed.
//	              A caller, its retry and a sender get the reply that was forwarded to them.
//	              The joins and departures of each client alternate.
//	whole         An operation has all its effects or none, and each balance is the sum of its entries.
//	alive         New work of every feature ends, and so does a send between each pair of partitions.
//	              The members of an actor come to equal its open connections, and hear broadcasts.
//	              Subscribers, watchers and members from the start of the life still get their messages and notices.
//	copies agree  Queries, lists, indexes, an export, a mirror, a new backup and the archive show the same.
//	erased        Erased text is in no file of a node, and in no new copy.
//	true          Commands report what they did. The advice of status, followed literally, ends in HEALTHY.
//	              Every node refuses every token and ticket that was revoked.
//	flat          With old data deleted, memory, disk, goroutines and descriptors stay near their first level.
//
// An action may excuse a loss only if the manual does, and the test prints how often each excuse was used.
// A seed repeats the story but not its timing, so a
// failure keeps the story, the logs and the data, and prints their directory.
//
// 'make soak' runs the workload more slowly on three nodes, without any action, and checks the laws every five minutes.
// Each resource and each type of row must level off.
//
// The tests named TestPlatform use the same application and ledger where users run nodes: in containers, on Kubernetes, as a
// service, through power cuts, and on other systems. The scripts in the folder platforms run them.
//
// To add a feature, use it in package app, and list an operation in features. To add a command, run it in
// one of the actions. Tests fail until each command, effect of a turn and type of row has its place.
package life
