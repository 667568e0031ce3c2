package valuelog

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// largeBytes is the size from which a value stays in a file permanently. Reading smaller values
	// one by one would slow scans down, so the collector returns them to Pebble.
	largeBytes = 3 << 10
	// frameBytesMax limits what a pointer carries of its value, so that no pointer is large itself.
	frameBytesMax = largeBytes / 2
	// groupBytes of large values are worth the sync of a file, which precedes the sync of Pebble's log.
	groupBytes = 32 << 10
	// pageBytes aligns the start of each write, so that no write touches a page that was synced before.
	pageBytes = 4 << 10
	// A file is full at a share of the size of all files, within limits. So a small store frees
	// space in small steps, and a large one keeps few files open.
	fileShare    = 64
	fileBytesMin = 16 << 20
	fileBytesMax = 128 << 20
)

// Writer moves large values to files. Each goroutine that changes the store's rows holds the writer's lock, from
// Separate until the rows are visible.
//
// While the lock is free, and unless failed is set:
//
//	unsynced = false, and lists, ledger and sources are empty
//	current = nil, or:
//		current.closing = false
//		end = the offset of output = the length in the file's row
//		end % pageBytes = 0, and end <= current.size
type Writer struct {
	sync.Mutex
	log *Log
	// FileBytes is the least size of a full file. GroupBytes is the least total size of large values that is worth a
	// sync. Tests lower both.
	FileBytes, GroupBytes uint64

	// current is the file that grows; nil: the next value starts a new file. It holds end bytes of
	// values and is full at limit. Values pass through buffer and output to handle.
	current    *file
	handle     vfs.File
	output     *io.OffsetWriter
	buffer     *bufio.Writer
	end, limit uint64
	unsynced   bool
	// failed is the first error of separate. It is final, because it leaves the file and the fields in an unknown state.
	failed error

	// lists are the references that are not written yet, and number names their next row. It starts
	// at random, because an earlier run may have written lists for the same file.
	lists  []list
	number uint64
	// ledger collects the rows about files.
	ledger []rows.Op
	// sources caches the results of find for the current writes.
	sources map[*rows.Source]span

	// appended counts the bytes of new values. changed is signaled after writes, grown once
	// appended has reached alarm.
	appended, alarm atomic.Uint64
	changed, grown  chan struct{}
}

// list collects the new references to one file.
type list struct {
	file               uint64
	references, probes []byte
}

// NewWriter returns the writer of a log.
func NewWriter(l *Log) *Writer {
	return &Writer{
		log: l, FileBytes: fileBytesMin, GroupBytes: groupBytes, buffer: bufio.NewWriterSize(nil, 64<<10), number: rand.Uint64(),
		sources: map[*rows.Source]span{}, changed: make(chan struct{}, 1), grown: make(chan struct{}, 1),
	}
}

// Separate makes the large values of writes durable, and returns the writes that Pebble gets
// instead. It does not change its argument.
func (w *Writer) Separate(writes []*rows.Write) ([]*rows.Write, error) {
	sched.Notify(w.changed)
	large, required := uint64(0), false
	for _, write := range writes {
		for i := range write.Ops {
			if op := &write.Ops[i]; (op.Splice != nil && op.Splice.Source != nil) || op.Kind == rows.Lose {
				required = true
			} else {
				large += largeSize(op)
			}
		}
	}
	if !required && large < w.GroupBytes {
		return writes, nil
	}
	separated, appended, err := w.separate(writes, w.GroupBytes)
	if w.appended.Add(appended) >= w.alarm.Load() {
		sched.Notify(w.grown)
	}
	return separated, err
}

// largeSize returns the size of a large value with a large splice; 0 for any other value. A log entry of many
// small turns has no large splice: it is cheaper in Pebble's log, where it needs no second sync.
func largeSize(op *rows.Op) uint64 {
	head, data, tail := op.Parts()
	if size := len(head) + len(data) + len(tail); op.Splice != nil && len(data) >= rows.SpliceBytes && size >= largeBytes {
		return uint64(size)
	}
	return 0
}

// separate appends the large values that repeat no stored bytes, if their total size reaches least.
func (w *Writer) separate(writes []*rows.Write, least uint64) (separated []*rows.Write, appended uint64, err error) {
	if w.failed != nil {
		return nil, 0, w.failed
	}
	defer func() { w.failed = err }()
	defer clear(w.sources)
	separated = make([]*rows.Write, 1, 1+len(writes))
	var large []*rows.Op
	for _, write := range writes {
		ops := slices.Clone(write.Ops)
		separated = append(separated, &rows.Write{Ops: ops})
		for i := range ops {
			replace := w.share
			if ops[i].Kind == rows.Lose {
				replace = w.lose
			}
			if err := replace(&ops[i]); err != nil {
				return nil, 0, err
			}
			if size := largeSize(&ops[i]); size > 0 {
				large = append(large, &ops[i])
				appended += size
			}
		}
	}
	if appended < least {
		large, appended = nil, 0
	}
	for _, op := range large {
		if err := w.append(op); err != nil {
			return nil, 0, err
		}
	}
	if err := w.sync(); err != nil {
		return nil, 0, err
	}
	if err := w.checkTargets(); err != nil {
		return nil, 0, err
	}
	separated[0] = &rows.Write{Ops: w.takeLedger()}
	return separated, appended, nil
}

// checkTargets asserts that no new pointer leads into a file that the collector may delete.
func (w *Writer) checkTargets() error {
	for _, l := range w.lists {
		if f := w.log.files.get(l.file); f == nil || f.closing {
			return Violation("a new pointer leads into %s, which is being emptied or is deleted", fileName(l.file))
		}
	}
	return nil
}

// share replaces a splice with a pointer into its source, if the source is in a file and contains the splice's bytes.
func (w *Writer) share(op *rows.Op) (err error) {
	s := op.Splice
	if s == nil || s.Source == nil || s.From < 0 || s.From > len(s.Source.Data) || len(op.Value) > frameBytesMax {
		return nil
	}
	source, known := w.sources[s.Source]
	if !known {
		source, err = w.find(s.Source)
		if err != nil {
			return err
		}
		w.sources[s.Source] = source
	}
	if head, data, tail := op.Parts(); source.length > 0 && bytes.HasPrefix(s.Source.Data[s.From:], data) {
		target := span{source.file, source.offset + uint64(len(s.Source.Head)+s.From), uint64(len(data))}
		w.point(op, pointer{target, checksum(data), head, tail})
	}
	return nil
}

// find returns the span that holds the value of a source; an empty span if no usable file holds that value.
func (w *Writer) find(source *rows.Source) (span, error) {
	stored, closer, err := w.log.db.Get(source.Key)
	if errors.Is(err, pebble.ErrNotFound) || pebble.IsCorruptionError(err) {
		return span{}, nil
	}
	if err != nil {
		return span{}, err
	}
	defer closer.Close()
	if !w.log.IsPointer(stored) {
		return span{}, nil
	}
	p, err := decodePointer(stored)
	if f := w.log.files.get(p.file); err != nil || f == nil || f.closing || !f.sound() ||
		p.length != uint64(len(source.Head)+len(source.Data)) || p.sum != checksum(source.Head, source.Data) {
		return span{}, err
	}
	return p.span, nil
}

// append writes a value to the current file, and replaces it with a pointer.
func (w *Writer) append(op *rows.Op) error {
	head, data, tail := op.Parts()
	target, err := w.write(head, data, tail)
	w.point(op, pointer{span: target, sum: checksum(head, data, tail)})
	return err
}

// write appends the parts of a value to the current file.
func (w *Writer) write(parts ...[]byte) (target span, err error) {
	if w.current != nil && (w.end >= w.limit || w.current.incomplete.Load()) {
		if err := errors.Join(w.sync(), w.Close()); err != nil {
			return target, err
		}
	}
	if w.current == nil {
		w.current, w.handle, err = w.log.files.create()
		if err != nil {
			return target, err
		}
		w.end = 0
		w.limit = max(min(w.log.Bytes()/fileShare, fileBytesMax), w.FileBytes, w.current.size.Load())
		w.output = io.NewOffsetWriter(w.handle, 0)
		w.buffer.Reset(w.output)
	}
	target = span{file: w.current.number, offset: w.end}
	for _, part := range parts {
		if _, err := w.buffer.Write(part); err != nil {
			return target, err
		}
		target.length += uint64(len(part))
	}
	w.end, w.unsynced = w.end+target.length, true
	return target, nil
}

// point replaces a value with a pointer, and notes the reference.
func (w *Writer) point(op *rows.Op, p pointer) {
	op.Value = p.encode(&w.log.mark)
	op.Splice = nil
	i := slices.IndexFunc(w.lists, func(l list) bool { return l.file == p.file })
	if i < 0 {
		i = len(w.lists)
		w.lists = append(w.lists, list{file: p.file})
	}
	l, r := &w.lists[i], reference{op.Key, p.span}
	l.references = r.appendTo(l.references)
	if first, end := p.cells(); first < end {
		l.probes = r.appendTo(l.probes)
	}
}

// sync makes the current file durable.
func (w *Writer) sync() error {
	if !w.unsynced {
		return nil
	}
	var zeros [pageBytes]byte
	n, _ := w.buffer.Write(zeros[:-w.end%pageBytes]) // Flush returns its error
	if err := w.buffer.Flush(); err != nil {
		return err
	}
	if err := w.handle.SyncData(); err != nil {
		return err
	}
	w.end, w.unsynced = w.end+uint64(n), false
	// Pointers get their offsets from end, so after a difference they would miss their values.
	if written, _ := w.output.Seek(0, io.SeekCurrent); uint64(written) != w.end {
		return Violation("%s received %d bytes, but its pointers assume %d", fileName(w.current.number), written, w.end)
	}
	w.current.size.Store(max(w.current.size.Load(), w.end))
	w.ledger = append(w.ledger, rows.Op{Key: rowKey(rowFile, w.current.number), Value: w.log.fileRow(w.end)})
	return nil
}

// takeLedger returns the rows that must precede the new pointers.
func (w *Writer) takeLedger() []rows.Op {
	ops := w.ledger
	w.number++
	for _, l := range w.lists {
		ops = append(ops, rows.Op{Key: binary.BigEndian.AppendUint64(rowKey(rowReferences, l.file), w.number), Value: l.references})
		if len(l.probes) > 0 {
			ops = append(ops, rows.Op{Key: binary.BigEndian.AppendUint64(rowKey(rowProbes, l.file), w.number), Value: l.probes})
		}
	}
	w.ledger, w.lists = nil, nil
	return ops
}

// Close ends the current file. The next large value starts another file.
func (w *Writer) Close() error {
	if w.current == nil {
		return nil
	}
	w.current = nil
	return w.handle.Close()
}
