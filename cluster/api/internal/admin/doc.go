// Package admin serves operators: status and probes, member states, rebalancing, upgrades, ring
// events, backups, tasks, failing work, fault injection and the dashboard's data. Each subject has
// one type, which lists its paths in Endpoints, or in Match if they have variable parts.
//
// It guarantees:
//
//  1. Probes, status, members and the ring are this node's own view, and need no other node.
//  2. A change of a member state or a plan starts from the table at its master, not from this
//     node's copy. The ring owner decides; this package stores nothing.
//  3. Texts from handlers, which may contain state, reach only clients that may read the state.
//
// It assumes that the server's guard has checked the client's permissions for the route, and that
// the guard writes the audit log.
//
// All exported fields are required unless their comments say otherwise. They do not change once
// the server runs, so the types are safe for concurrent use.
package admin
