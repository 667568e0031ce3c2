package calls

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// serveEntries answers GET /v1/actors/{kind}/{key}?bucket. The guard keeps end users out.
func (a *Actors) serveEntries(w http.ResponseWriter, r *http.Request, path *actorPath) {
	id, err := path.id()
	if err != nil {
		httpio.ProblemOf(err, a.Names).Write(w)
		return
	}
	read, timeout, values, p := a.Parser.readRequest(r, "bucket", "from", "from_hex", "limit")
	if p != nil {
		p.Write(w)
		return
	}
	ask, p := entriesQuery(values)
	if p != nil {
		p.Write(w)
		return
	}
	state, reply, err := withEntries(a.Reader, ask).Actor(r.Context(), id, read, timeout)
	if err == nil && state.GetEntries() == nil {
		err = &actors.Error{Code: actors.CodeUnavailable, Partition: reply.GetPartition(), Message: fmt.Sprintf(
			"the node that serves %s runs an older release, which cannot list the entries of a bucket; upgrade all nodes first", id)}
	}
	if err != nil {
		httpio.Error(w, err, a.Names)
		return
	}
	if p := receipt(w, a.Names, reply, reply.GetPartition(), read.MaxLagMillis > 0); p != nil {
		p.Write(w)
		return
	}
	var types schema.Bucket
	if b := path.kind.Behavior; b != nil {
		types = schema.Buckets(b)[ask.GetBucket()]
	}
	view := apitypes.EntriesView{
		Kind: id.Kind, Key: id.Key, Bucket: ask.GetBucket(), Entries: []apitypes.EntryView{},
		NextHex: hex.EncodeToString(state.GetEntries().GetNext()),
	}
	for _, e := range state.GetEntries().GetEntries() {
		view.Entries = append(view.Entries, entryView(types, e))
	}
	httpio.WriteJSON(w, http.StatusOK, view)
}

// entriesQuery reads the parameters of a page of entries. The engine checks the bucket's name.
func entriesQuery(values url.Values) (*messages.ReadEntries, *httpio.Problem) {
	ask := &messages.ReadEntries{Bucket: values.Get("bucket"), From: []byte(values.Get("from")), Limit: httpio.PageSizeDefault}
	if text := values.Get("from_hex"); text != "" {
		from, err := hex.DecodeString(text)
		if err != nil {
			return nil, httpio.Invalid("from_hex=%.40q is not a key in hexadecimal, such as 00ff", text)
		}
		if len(ask.GetFrom()) > 0 {
			return nil, httpio.Invalid("a page starts at one key; use either from or from_hex")
		}
		ask.From = from
	}
	if size := len(ask.GetFrom()); size > actors.BucketKeyBytesMax+1 { // a position may be just behind a key
		return nil, httpio.Invalid("the first key has %d bytes; the key of an entry has at most %d", size, actors.BucketKeyBytesMax)
	}
	if text := values.Get("limit"); text != "" {
		limit, err := strconv.ParseUint(text, 10, 32)
		if err != nil || limit < 1 || limit > directory.ListLimitMax {
			return nil, httpio.Invalid("limit=%.20q is not a number from 1 to %d", text, directory.ListLimitMax)
		}
		ask.Limit = uint32(limit)
	}
	return ask, nil
}

// withEntries returns a reader that gets a page of entries instead of an actor's state.
func withEntries(plain *directory.Reader, ask *messages.ReadEntries) *directory.Reader {
	return withRelated(&directory.Reader{Partitions: plain.Partitions, Ask: func(ctx context.Context, c *messages.Call) *messages.Reply {
		c.GetQuestion().GetRead().Entries = ask
		return plain.Ask(ctx, c)
	}})
}

// entryView decodes an entry as far as this node's program can.
func entryView(types schema.Bucket, e *messages.BucketWrite) apitypes.EntryView {
	v := apitypes.EntryView{KeyHex: hex.EncodeToString(e.GetKey()), Bytes: len(e.GetValue())}
	if protocol.IsTextKey(e.GetKey()) {
		v.Key = string(e.GetKey())
	}
	mt := types.TypeOf(e.GetValue())
	if mt == nil {
		v.Payload = base64.StdEncoding.EncodeToString(e.GetValue())
		v.Note = "this node's program does not tell the value's type, so it is shown in base64"
		return v
	}
	name := string(mt.Descriptor().FullName())
	whole := mt.New().Interface()
	c := apitypes.ContentOf(name, whole, e.GetValue())
	v.Value, v.Payload, v.Note = c.JSON, c.Payload, c.Note
	if c.JSON == nil {
		return v
	}
	v.Type = name
	known := mt.New().Interface()
	if (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(e.GetValue(), known) != nil || proto.Size(known) != proto.Size(whole) {
		v.Payload = base64.StdEncoding.EncodeToString(e.GetValue())
		v.Note = fmt.Sprintf("the value has fields that this node's %s lacks; only the base64 form has them", name)
	}
	return v
}
