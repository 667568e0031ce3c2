package backups

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
)

// Probe checks that backups can be written below a location, read and deleted. It creates a missing
// directory. If it is interrupted, it may leave an incomplete backup of a few bytes.
func Probe(ctx context.Context, location string) error {
	d, err := Create(ctx, Join(location, fmt.Sprint("probe-", rand.Uint32())), nil)
	if err != nil {
		return err
	}
	return errors.Join(d.probe(), d.Abort())
}

func (d *Draft) probe() error {
	content := []byte("probe")
	if err := writeFile(d.File, FileName(0), content); err != nil {
		return err
	}
	written, err := d.Written()
	if err != nil {
		return err
	}
	defer written.Close()
	got, err := readSmall(written.Open, FileName(0), sumsBytesMax)
	if err == nil && !bytes.Equal(got, content) {
		return fmt.Errorf("%s returns other bytes than were written", d.location)
	}
	return err
}
