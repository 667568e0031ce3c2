// Package protocol defines the rules on which masters, coordinators, clients and test doubles must agree: request
// numbers, IDs of groups and tasks, claims, declared timers, the long polls of live queries, pauses, erasures and
// the JSON form of replies. Package messages defines the messages that carry them.
//
// It also has [KeyRanges], with which the engine and the store remember where scans find nothing.
//
// The engine runs this code, so it uses no clock, goroutine or I/O. It imports neither package actors nor the
// engine.
package protocol
