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
)

const (
	// largeBytes is the size from which a value stays in a file for good. Reading smaller ones
	// one by one would slow scans down, so the collector returns them to Pebble.
	largeBytes = 3 << 10
	// groupBytes of large values are worth the sync of a file, which precedes that of Pebble's log.
	groupBytes = 32 << 10
	// pageBytes aligns the start of each write, so that none touches a page that was synced before.
	pageBytes = 4 << 10
	// A file is full at a share of the size of all files, within limits. So a small store frees
	// space in small steps, and a large one keeps few files open.
	fileShare    = 64
	fileBytesMin = 16 << 20
	fileBytesMax = 128 << 20
)

// Writer moves large values to files. Whoever changes the store's rows holds its lock, from
// Separate until the rows are visible.
type Writer struct {
	sync.Mutex
	log *Log
	// FileBytes is the least size of a full file. Tests lower it.
	FileBytes uint64

	// current is the file that grows; nil: the next value starts one. It has end bytes of values
	// and is full at limit.
	current    *file
	handle     vfs.File
	buffer     *bufio.Writer
	end, limit uint64
	unsynced   bool

	// lists are the references that are not written yet, and number names their next row. It starts
	// at random, because an earlier run may have written lists for the same file.
	lists  []list
	number uint64
	// ledger collects the rows about files.
	ledger []rows.Op
	// sources has what was looked up for the current writes.
	sources map[*rows.Source]span

	// appended counts the bytes of new values. changed is signaled after writes, grown once
	// appended has reached alarm.
	appended, alarm atomic.Uint64
	changed, grown  chan struct{}
}

// list has the new references to one file.
type list struct {
	file               uint64
	references, probes []byte
}

// NewWriter returns the writer of a log.
func NewWriter(l *Log) *Writer {
	return &Writer{
		log: l, FileBytes: fileBytesMin, buffer: bufio.NewWriterSize(nil, 64<<10), number: rand.Uint64(),
		sources: map[*rows.Source]span{}, changed: make(chan struct{}, 1), grown: make(chan struct{}, 1),
	}
}

// Separate makes the large values of writes durable, and returns the writes that Pebble gets
// instead. It does not change its argument.
func (w *Writer) Separate(writes []*rows.Write) ([]*rows.Write, error) {
	signal(w.changed)
	large, repeats := 0, false
	for _, write := range writes {
		for i := range write.Ops {
			if op := &write.Ops[i]; op.Repeat != nil {
				repeats = true
			} else if isLarge(op) {
				large += len(op.Value)
			}
		}
	}
	if !repeats && large < groupBytes {
		return writes, nil
	}
	separated, appended, err := w.separate(writes, groupBytes)
	if w.appended.Add(appended) >= w.alarm.Load() {
		signal(w.grown)
	}
	return separated, err
}

func isLarge(op *rows.Op) bool { return op.Kind == rows.Put && len(op.Value) >= largeBytes }

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// separate appends the large values that repeat nothing, if they have at least so many bytes.
func (w *Writer) separate(writes []*rows.Write, least uint64) (separated []*rows.Write, appended uint64, err error) {
	defer clear(w.sources)
	separated = make([]*rows.Write, 1, 1+len(writes))
	var large []*rows.Op
	for _, write := range writes {
		ops := slices.Clone(write.Ops)
		separated = append(separated, &rows.Write{Ops: ops})
		for i := range ops {
			shared, err := w.share(&ops[i])
			if err != nil {
				return nil, 0, err
			}
			if !shared && isLarge(&ops[i]) {
				large, appended = append(large, &ops[i]), appended+uint64(len(ops[i].Value))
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
	separated[0] = &rows.Write{Ops: w.takeLedger()}
	return separated, appended, nil
}

// share replaces a value with a pointer into the one that it repeats, if that is in a file. The
// hint is only trusted as far as the bytes prove it.
func (w *Writer) share(op *rows.Op) (shared bool, err error) {
	r := op.Repeat
	if r == nil || op.Kind != rows.Put || r.Length <= 0 || r.At < 0 || r.From < 0 ||
		r.Length > len(op.Value)-r.At || r.Length > len(r.Source.Data)-r.From {
		return false, nil
	}
	source, known := w.sources[r.Source]
	if !known {
		if source, err = w.find(r.Source); err != nil {
			return false, err
		}
		w.sources[r.Source] = source
	}
	body := op.Value[r.At : r.At+r.Length]
	if source.length == 0 || !bytes.Equal(body, r.Source.Data[r.From:r.From+r.Length]) {
		return false, nil
	}
	target := span{source.file, source.offset + uint64(len(r.Source.Head)+r.From), uint64(r.Length)}
	w.point(op, pointer{target, checksum(body), op.Value[:r.At], op.Value[r.At+r.Length:]})
	return true, nil
}

// find returns where a file has the value of a source; an empty span if none has.
func (w *Writer) find(source *rows.Source) (span, error) {
	stored, closer, err := w.log.db.Get(source.Key)
	if errors.Is(err, pebble.ErrNotFound) {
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
	if f := w.log.files.get(p.file); err != nil || f == nil || f.closing ||
		p.length != uint64(len(source.Head)+len(source.Data)) || p.sum != checksum(source.Head, source.Data) {
		return span{}, err
	}
	return p.span, nil
}

// append writes a value to the current file, and replaces it with a pointer.
func (w *Writer) append(op *rows.Op) (err error) {
	if w.current != nil && w.end >= w.limit {
		if err := errors.Join(w.sync(), w.Close()); err != nil {
			return err
		}
	}
	if w.current == nil {
		if w.current, w.handle, err = w.log.files.create(); err != nil {
			return err
		}
		w.end, w.limit = 0, max(min(w.log.Bytes()/fileShare, fileBytesMax), w.FileBytes, w.current.size.Load())
		w.buffer.Reset(io.NewOffsetWriter(w.handle, 0))
	}
	if _, err := w.buffer.Write(op.Value); err != nil {
		return err
	}
	target := span{w.current.number, w.end, uint64(len(op.Value))}
	w.end, w.unsynced = w.end+target.length, true
	w.point(op, pointer{span: target, sum: checksum(op.Value)})
	return nil
}

// point replaces a value with a pointer, and notes the reference.
func (w *Writer) point(op *rows.Op, p pointer) {
	op.Value = p.encode(&w.log.mark)
	i := slices.IndexFunc(w.lists, func(l list) bool { return l.file == p.file })
	if i < 0 {
		i, w.lists = len(w.lists), append(w.lists, list{file: p.file})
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

// Close ends the current file. The next large value starts another one.
func (w *Writer) Close() error {
	if w.current == nil {
		return nil
	}
	w.current = nil
	return w.handle.Close()
}
