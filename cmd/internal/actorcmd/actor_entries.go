package actorcmd

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// entryFlags select a page of a bucket for 'actor inspect'.
type entryFlags struct {
	bucket, from, fromHex string
	limit                 int
}

func (f *entryFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.bucket, "bucket", "", "show the entries of this bucket instead")
	c.Flags().StringVar(&f.from, "from", "", "start at the entry with this key, or the next one")
	c.Flags().StringVar(&f.fromHex, "from-hex", "", "like --from, with a key in hexadecimal")
	c.Flags().IntVar(&f.limit, "limit", 100, "show at most this many entries, up to 1000")
}

func (f *entryFlags) check(c *cobra.Command) error {
	for _, name := range []string{"bucket", "from", "from-hex", "limit"} {
		if f.bucket == "" && c.Flags().Changed(name) {
			return exit.Errorf(exit.Usage, "--%s selects entries of a bucket; name one with --bucket", name)
		}
	}
	if f.from != "" && f.fromHex != "" {
		return exit.Errorf(exit.Usage, "a page starts at one key; use either --from or --from-hex")
	}
	return nil
}

// read requests the page.
func (f *entryFlags) read(ctx context.Context, c *nodeapi.Client, kind, key string, headers map[string]string) (*cli.Result, error) {
	query := url.Values{"bucket": {f.bucket}, "limit": {strconv.Itoa(f.limit)}}
	if f.fromHex != "" {
		query.Set("from_hex", strings.TrimPrefix(f.fromHex, "0x"))
	} else if f.from != "" {
		query.Set("from", f.from)
	}
	page, err := nodeapi.Ask[apitypes.EntriesView](ctx, c, http.MethodGet, nodeapi.ActorPath(kind, key)+"?"+query.Encode(), headers)
	if err != nil {
		return nil, err
	}
	names := cli.Names(page.Entries, func(e apitypes.EntryView) string { return entryKey(&e) })
	return &cli.Result{Value: page, Names: names, Text: func(p *term.Page) { f.text(p, &page) }}, nil
}

func (f *entryFlags) text(p *term.Page, page *apitypes.EntriesView) {
	if len(page.Entries) == 0 {
		where := ""
		if f.from != "" || f.fromHex != "" {
			where = " from that key on"
		}
		if strings.HasPrefix(f.from, "0x") {
			where += "; --from takes text, so give a key in hexadecimal to --from-hex"
		}
		p.Data(term.Printable(page.Kind+"/"+page.Key+" has no entries in the bucket "+page.Bucket) + where)
		return
	}
	width := len("KEY")
	for i := range page.Entries {
		width = max(width, term.Width(entryKey(&page.Entries[i])))
	}
	// A table would shorten the values.
	line := func(key, value string) {
		p.Data(key + strings.Repeat(" ", width+2-term.Width(key)) + term.Printable(value))
	}
	line("KEY", "VALUE")
	for i := range page.Entries {
		e := &page.Entries[i]
		line(entryKey(e), cmp.Or(string(e.Value), e.Payload))
		if len(e.Value) > 0 && e.Payload != "" {
			line("", e.Payload)
		}
		if e.Note != "" {
			line("", "("+e.Note+")")
		}
	}
	if page.NextHex != "" {
		p.Linef("more entries follow; continue with --from-hex %s", term.Printable(page.NextHex))
	}
}

func entryKey(e *apitypes.EntryView) string { return term.Printable(cmp.Or(e.Key, "0x"+e.KeyHex)) }
