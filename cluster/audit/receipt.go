package audit

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/actors"
)

// Receipt is one line of a receipts file: a receipt of the Go client, or the headers of an
// HTTP reply.
type Receipt struct {
	actors.Receipt
	// IdempotencyKey is the command's idempotency key; it replaces Client and Sequence.
	IdempotencyKey string `json:"idempotency_key"`
}

// ReadReceipts reads receipts, one JSON object per line. The last line may be incomplete,
// if its writer crashed. numberOfKey returns the session ID of an idempotency key.
func ReadReceipts(from io.Reader, numberOfKey func(kind, key, idempotencyKey string) []byte) ([]*Receipt, error) {
	var all []*Receipt
	lines := bufio.NewReader(from)
	for n := 1; ; n++ {
		line, err := lines.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return nil, fmt.Errorf("read the receipts: %w", err)
		}
		if strings.TrimSpace(line) != "" {
			r, bad := parseReceipt(line, numberOfKey)
			if bad != nil && (err == nil || n == 1 || !errors.Is(bad, io.ErrUnexpectedEOF)) {
				return nil, fmt.Errorf("line %d is not a receipt: %w", n, bad)
			}
			if bad == nil {
				all = append(all, r)
			}
		}
		if err != nil {
			return all, nil
		}
	}
}

func parseReceipt(line string, numberOfKey func(kind, key, idempotencyKey string) []byte) (*Receipt, error) {
	if !utf8.ValidString(line) {
		return nil, errors.New("it is not UTF-8; save the file in that encoding")
	}
	r := &Receipt{}
	d := json.NewDecoder(strings.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(r); err != nil {
		return nil, err
	}
	if strings.TrimSpace(line[d.InputOffset():]) != "" {
		return nil, errors.New("more text follows its JSON object; put each receipt on a line of its own")
	}
	if r.Index == 0 || r.Term == 0 {
		return nil, errors.New(`it needs "partition", "term" and "index"`)
	}
	if r.IdempotencyKey != "" {
		if r.Kind == "" || r.Key == "" {
			return nil, errors.New(`an idempotency key is scoped to one actor: add "kind" and "key"`)
		}
		r.Client = numberOfKey(r.Kind, r.Key, r.IdempotencyKey)
		r.Sequence = 0
	}
	return r, nil
}

func (r *Receipt) actor() actors.ActorID { return actors.ActorID{Kind: r.Kind, Key: r.Key} }

// String describes the acknowledged command.
func (r *Receipt) String() string {
	what := "the command"
	if r.Kind != "" {
		what = r.Kind + "/" + r.Key
	}
	if r.Method != "" {
		what += " " + r.Method
	}
	if r.Version > 0 {
		what += fmt.Sprintf(" (version %d)", r.Version)
	}
	return fmt.Sprintf("%s, acknowledged with entry %d of term %d", what, r.Index, r.Term)
}
