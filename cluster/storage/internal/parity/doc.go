// Package parity repairs Pebble's table files without another node. A table mixes the rows of many
// replicas with the node's own rows, so a small flaw in a table would otherwise cost far more than it damaged.
//
// Each table gets a parity file:
//
//	8 bytes             the table's length
//	4 bytes             the checksum of that length
//	4 bytes per sector  the checksum of each 512 bytes of the table
//	up to 256 sectors   sector i is the XOR of the table's sectors i, i+256, i+512, ...
//
// A sector's checksum locates one flipped bit in it, and the XOR restores one sector of each of the 256
// groups. So a repair undoes scattered bits, and any damage to 128 KiB in a row.
//
// # Why this code
//
// Pebble's checksums detect a damaged block, but cannot restore it. A second copy of each table would double the space
// and the writes. One XOR over the whole table would restore a single sector, but disks lose runs of sectors, and the
// XOR cannot tell which sector is wrong. So the checksums locate the damage, and the groups are interleaved: any 256
// consecutive sectors fall into different groups. This costs 0.8 % of the table plus at most 128 KiB.
//
// # A repair
//
// restore reads the whole table once, with zeros for what is unreadable:
//
//  1. It compares each sector with its checksum. A CRC is linear, so the difference that one flipped bit causes depends
//     only on the bit's position, and [CorrectBit] finds that position. A sector that no single bit explains is lost.
//  2. It XORs each sector, corrected or lost, into its group's parity. Intact sectors cancel out, so what remains is
//     the XOR of the errors in the group's lost sectors.
//  3. It XORs that remainder into each lost sector, and tests the checksum again. The test passes if the sector was the
//     only lost one of its group. Otherwise the sector stays as it is, and the store cuts the damage out of the table
//     if it can.
//
// Correcting bits first keeps scattered flips from using up the one sector that each group can restore. The restored
// sectors are written in place: a crash in between leaves a table that the same parity file still repairs.
//
// A repair runs inside the failed read, below Pebble. Repairing after Pebble has reported the damage would be too late
// for a compaction, which cannot be retried from outside.
//
// # Guarantees
//
//  1. Only a table that fails its own checksums is changed, and these checksums verify each repair.
//  2. A parity file is deleted before its table, so it keeps no erased data.
//  3. A parity file is never required. It is not synced, and [FS.Check] replaces a missing or damaged one.
package parity
