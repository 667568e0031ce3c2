package valuelog

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// DamageError is the error for a value that cannot be read from its file.
type DamageError struct {
	// File is the name of the file.
	File string
	// Pointer is the stored form of the row.
	Pointer []byte
	problem string
}

func damaged(stored []byte, file uint64, format string, args ...any) *DamageError {
	return &DamageError{File: fileName(file), Pointer: bytes.Clone(stored), problem: fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *DamageError) Error() string { return e.File + " " + e.problem }

// Damage describes the damage of the row that has the pointer.
func (e *DamageError) Damage(key []byte) rows.Damage {
	d := rows.RowDamage(key, e.Error())
	if p, err := decodePointer(e.Pointer); err == nil && !p.lost() {
		d.Matches = p.matches
	}
	return d
}

func (p *pointer) matches(value []byte) bool {
	rest, hasHead := bytes.CutPrefix(value, p.head)
	rest, hasTail := bytes.CutSuffix(rest, p.tail)
	return hasHead && hasTail && uint64(len(rest)) == p.length && checksum(rest) == p.sum
}

// A row whose value is unknown points to a zero byte, with a checksum that no single byte has. To programs that
// know nothing of this, the value is damaged.
const lostSum = 0x4c4f5354

func (p *pointer) lost() bool { return p.length == 1 && p.sum == lostSum }

// lose replaces the operation rows.Lose with the put of a pointer.
func (w *Writer) lose(op *rows.Op) error {
	target, err := w.write([]byte{0})
	op.Kind = rows.Put
	w.point(op, pointer{span: target, sum: lostSum})
	return err
}

// Verify reads the current value of a row, if the value is in a file. It returns a *DamageError if the value is damaged.
func (l *Log) Verify(key []byte) error {
	defer l.Unpin(l.Pin())
	return l.ifStored(key, func(stored []byte) (err error) {
		if l.IsPointer(stored) {
			_, err = l.Read(stored, nil)
		}
		return err
	})
}

// IsCurrent reports whether a row still holds the given pointer.
func (l *Log) IsCurrent(key, pointer []byte) (current bool, err error) {
	err = l.ifStored(key, func(stored []byte) error {
		current = bytes.Equal(stored, pointer)
		return nil
	})
	return current, err
}

// Files returns the names of the files that rows may refer to.
func (l *Log) Files() (names []string) {
	for _, f := range l.files.inUse() {
		names = append(names, fileName(f.number))
	}
	return names
}

// Incomplete returns the names of the files that were found missing or cut off.
func (l *Log) Incomplete() (names []string) {
	for _, f := range l.files.inUse() {
		if f.incomplete.Load() {
			names = append(names, fileName(f.number))
		}
	}
	return names
}

// Check reads the values of a file that are in use, and reports the damaged ones to the host. It calls pace with the
// size of each value.
func (c *Collector) Check(name string, pace func(bytes int) error) error {
	number, _ := fileNumber(name)
	references, err := readReferences(c.log.db, rowReferences, number)
	if err == nil {
		references, err = inUse(c.log.db, &c.log.mark, references)
	}
	if err != nil {
		return err
	}
	slices.SortStableFunc(references, func(a, b reference) int { return cmp.Compare(a.offset, b.offset) })
	for _, r := range references {
		err := c.log.Verify(r.key)
		if damage, ok := errors.AsType[*DamageError](err); ok {
			err = c.host.Damaged(r.key, damage)
		}
		err = cmp.Or(err, pace(int(r.length)))
		if err != nil {
			return err
		}
	}
	return nil
}

// Evacuate empties the files that are missing or cut off. A file that another process has deleted stays readable until the
// store closes. It returns the names of the files that are no longer needed.
func (c *Collector) Evacuate(ctx context.Context) (emptied []string, err error) {
	c.Lock()
	defer c.Unlock()
	s := &c.log.files
	for _, f := range s.inUse() {
		size := f.size.Load()
		if info, err := s.fs.Stat(s.path(f.number)); errors.Is(err, fs.ErrNotExist) || (err == nil && uint64(info.Size()) < size) {
			f.incomplete.Store(true)
		}
		if !f.incomplete.Load() {
			continue
		}
		result, err := c.empty(ctx, f, false)
		if err == nil && result == retired {
			emptied = append(emptied, fileName(f.number))
			_, err = s.release(0)
		}
		if err != nil {
			return emptied, err
		}
	}
	return emptied, nil
}
