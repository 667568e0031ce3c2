package importcmd

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/rowfile"
)

// A stream can be read only once, so its survey sees only a sample. The sample ends at sampleBytesMax,
// or earlier if the stream is slow: after sampleWait, once it has sampleBytesMin.
const (
	sampleBytesMin = 64 << 10
	sampleBytesMax = 16 << 20
	sampleWait     = time.Second
)

var errSampleEnds = errors.New("the sample of the stream ends")

// survey returns the options with what the whole file, or the sample of a stream, adds to them.
func (in *input) survey(ctx context.Context, o rowfile.Options) (rowfile.Options, error) {
	if o.Legacy {
		return o, nil
	}
	err := rowfile.CheckCompressed(in.ahead(ctx))
	if err == nil {
		o, err = rowfile.Survey(in.ahead(ctx), o)
	}
	if ctx.Err() != nil {
		return o, context.Cause(ctx)
	}
	return o, in.invalid(err)
}

// ahead returns a reader for a survey. It does not consume the input.
func (in *input) ahead(ctx context.Context) io.Reader {
	if in.section != nil {
		return &pass{ctx, io.NewSectionReader(in.section, 0, in.size), new(atomic.Int64)}
	}
	if in.sampleEnd == nil {
		in.takeSample(ctx)
	}
	return io.MultiReader(bytes.NewReader(in.sample), failing{in.sampleEnd})
}

// rows returns the reader for the import itself. For a stream, call it only once.
func (in *input) rows(ctx context.Context) io.Reader {
	from := io.MultiReader(bytes.NewReader(in.sample), in.stream)
	in.sample = nil
	in.read = new(atomic.Int64)
	if in.section != nil {
		from = io.NewSectionReader(in.section, 0, in.size)
	}
	return &pass{ctx, from, in.read}
}

// takeSample reads the start of the stream.
func (in *input) takeSample(ctx context.Context) {
	type chunk struct {
		data []byte
		err  error
	}
	stream := in.stream
	chunks := make(chan chunk, 1)
	in.sampleEnd = errSampleEnds
	patience, canceled := context.WithTimeout(ctx, sampleWait)
	defer canceled()
	buffer := make([]byte, sampleBytesMin)
	for len(in.sample) < sampleBytesMax {
		go func() {
			n, err := stream.Read(buffer)
			chunks <- chunk{buffer[:n], err}
		}()
		giveUp := ctx.Done()
		if len(in.sample) >= sampleBytesMin {
			giveUp = patience.Done()
		}
		select {
		case c := <-chunks:
			in.sample = append(in.sample, c.data...)
			if c.err != nil {
				in.stream, in.sampleEnd = failing{c.err}, c.err
				return
			}
		case <-giveUp:
			in.stream = &deferred{open: func() io.Reader {
				c := <-chunks
				if c.err != nil {
					stream = failing{c.err}
				}
				return io.MultiReader(bytes.NewReader(c.data), stream)
			}}
			return
		}
	}
}

// A pass reads the input once. It counts the bytes, and ends with its context.
type pass struct {
	ctx  context.Context
	from io.Reader
	read *atomic.Int64
}

func (p *pass) Read(to []byte) (int, error) {
	if p.ctx.Err() != nil {
		return 0, context.Cause(p.ctx)
	}
	n, err := p.from.Read(to)
	p.read.Add(int64(n))
	return n, err
}

// failing is a reader that has only an error.
type failing struct{ err error }

func (f failing) Read([]byte) (int, error) { return 0, f.err }

// deferred is a reader that is opened by its first read.
type deferred struct {
	open func() io.Reader
	from io.Reader
}

func (d *deferred) Read(p []byte) (int, error) {
	if d.from == nil {
		d.from = d.open()
	}
	return d.from.Read(p)
}
