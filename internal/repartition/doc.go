// Package repartition converts the rows of a backup to the rows of a cluster with another number of
// partitions.
//
// Partitions are slices of one ring, so an old partition overlaps consecutive new ones. A part is a
// range of the ring that starts and ends at a boundary of both; parts convert independently.
//
//	actor, bucket, timer   follow the actor's key
//	index                  stays ready if it is ready in all overlapping partitions, else is built again
//	task                   gets a new number and keeps its public ID
//	send                   is dropped if its receiver has it, else gets a new number, in order
//	message of a topic     gets a send number below those of the new streams; see topics.go
//	session of sends       is dropped, because all streams start again; also that of atomic sends
//	prepared turn          follows the actor's key if it is committed, else is dropped; see transactions.go
//	other session          names no actor, so it is copied to every overlapping partition, with a note for erasures
//	event                  follows the actor's key and keeps its ID; see subscriptions.go for the order
//	subscription           gets one cursor in each new partition
//
// It guarantees:
//
//  1. A row that it has no rule for is an error, before anything is converted.
//  2. The same backup and number give the same chunks, so an interrupted restore can continue.
//  3. Memory does not grow with actors, buckets, events or idempotency keys.
//
// A [Survey] reads the backup once, together with its verification, and [Plan.Convert] once more.
// Where partitions merge, those with undelivered events are read again up to their last event.
//
// A [Rewind] converts chunks in another way: it sets back the time of partitions that is ahead.
//
// The rows of the new chunks are not sorted, and a session can occur twice. The partitions that
// receive them accept both.
package repartition
