package rowfile

import (
	"errors"
	"io"

	"golang.org/x/text/encoding/charmap"
)

// Survey reads a file, or the start of a stream, and completes the options with its encoding and
// quoting. It fails if the text has several possible meanings. It ends at a line that cannot be read,
// and leaves that error to the reader of the rows.
func Survey(in io.Reader, o Options) (Options, error) {
	silent := o
	silent.Note = func(string) {}
	r, err := open(in, silent, true)
	if err != nil {
		return o, err
	}
	s := &quotingSurvey{delimiter: r.Delimiter, width: len(r.Header)}
	if r.quotedHeader {
		s.needed = r.HeaderLine
	}
	for err == nil {
		if r.stream != nil {
			_, err = r.Next()
			continue
		}
		var l line
		l, err = r.lines.next()
		if err == nil && r.Header != nil {
			s.add(l)
		}
	}
	if errors.Is(err, io.EOF) {
		first(&s.broken, s.open.line)
	}

	// Short words of code pages with two bytes for a character are often valid UTF-8.
	d := r.lines.decoder
	_, singleBytes := o.Encoding.(*charmap.Charmap)
	o.isUTF8 = d.isUTF8 || (d.valid > 0 && d.valid >= d.invalid && (o.Encoding == nil || singleBytes))
	if !o.isUTF8 && d.unknown != nil {
		return o, d.unknown
	}
	if o.Quoting != "" || r.Header == nil || r.OfBadRows {
		return o, nil
	}
	o.Quoting, err = s.decide()
	switch {
	case o.Quoting == NoQuoting && s.broken+s.swallowing != 0:
		o.Note("reading quotes as text, because they enclose no cells (--quoting none)")
	case o.Quoting == Backslash:
		o.Note(`reading a database dump: \N is no value, and backslashes start escapes (--quoting backslash)`)
	}
	return o, err
}
