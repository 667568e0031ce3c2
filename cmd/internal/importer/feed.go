package importer

import (
	"context"
	"encoding/binary"
	"hash/crc64"
)

// A task is a row on its way through the import.
type task struct {
	Row
	// index is the row's number, and chain the digest of all rows up to it.
	index int64
	chain uint64
	// next is the actor's next row, which waits for this row.
	next *task
	// settled means that the row was applied, or has a Problem.
	settled bool
	// started means that only the row's Finish is left to do, with reply.
	started bool
	reply   []byte
	// fences counts the attempts that got no answer and turned out not to have run.
	fences int
}

// A batch has consecutive rows. The last one has an error, which is io.EOF at the end of the file.
type batch struct {
	tasks []task
	err   error
}

const (
	// batchRows and batchBytes limit a batch. The first batch identifies an import to the cluster.
	batchRows  = 256
	batchBytes = 1 << 20
)

// feed reads the rows while others are in flight.
//
// The digest covers what is sent and not how the file spells it. So an import continues with a
// file that was saved in another way or has more rows, but not with flags that change its rows.
func feed(ctx context.Context, next func() (Row, error)) <-chan batch {
	batches := make(chan batch, 2)
	go func() {
		table := crc64.MakeTable(crc64.ECMA)
		var index int64
		var chain uint64
		var content []byte
		for b := (batch{}); b.err == nil; {
			b.tasks = make([]task, 0, batchRows)
			for size := 0; len(b.tasks) < batchRows && size < batchBytes && ctx.Err() == nil; index++ {
				var row Row
				row, b.err = next()
				if b.err != nil {
					break
				}
				content = appendContent(content[:0], &row)
				chain = crc64.Update(chain, table, content)
				b.tasks = append(b.tasks, task{Row: row, index: index, chain: chain})
				size += row.Bytes
			}
			if ctx.Err() != nil {
				return
			}
			select {
			case batches <- b:
			case <-ctx.Done():
				return
			}
		}
	}()
	return batches
}

// appendContent encodes what a row changes. All bad rows are alike, because none is sent.
func appendContent(to []byte, row *Row) []byte {
	if row.Problem != "" {
		return append(to, 0)
	}
	for _, part := range [...]string{row.Actor.Kind, row.Actor.Key, row.Method} {
		to = append(append(to, part...), 0)
	}
	to = binary.AppendUvarint(to, row.Digest)
	return append(binary.AppendUvarint(to, uint64(len(row.Payload))), row.Payload...)
}
