// Package audit is part of the engine: it verifies the stores of stopped nodes: every
// acknowledged command is there, once, and all replicas of a group are equal. It only reads.
//
// A receipt names the log entry with the effects of a command. The audit uses the strongest
// proof that is left:
//
//  1. Entry: the log still has the entry, or --keep-log kept it. It holds the command's turn,
//     no other entry does, and a majority has it.
//  2. Session: the entry is cut off, but the session still stores the reply with the index
//     of its entry. A request ID has one reply.
//  3. Version: the client has confirmed the reply, so the session dropped it. The actor's version counts its
//     changes and is at least the receipt's version, and no other receipt has the same version. So the change
//     is there; it is not proven that it happened only once.
//  4. Covered: the command changed nothing, or the actor was deleted since. The rows are
//     complete up to an entry at or after this one, and nothing more can be proven.
//
// Replicas are compared at the newest entry that any of them knows to be committed. Entries
// that a replica has not applied are applied in memory, as its node would do.
//
// The log has no chain of digests: that would show that a log was changed, but not that an
// effect is there.
package audit
