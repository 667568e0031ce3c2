// Package parity repairs Pebble's table files without another node. A table mixes the rows of many
// replicas with those of the node itself, so a small flaw in it would otherwise cost far more than it damaged.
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
// It guarantees:
//
//  1. Only a table that fails its own checksums is changed, and these checksums verify each repair.
//  2. A parity file is deleted before its table, so it keeps no erased data.
//  3. A parity file is never required. It is not synced, and [FS.Check] replaces a missing or damaged one.
package parity
