package nodeapi

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/url"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Journal returns a page of a run's stored data.
func (r RunReader) Journal(ctx context.Context, run RunRef, request *runpb.JournalRequest) (*runpb.JournalPage, error) {
	encoded, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	query := url.Values{}
	if len(encoded) > 0 {
		query.Set("page", base64.RawURLEncoding.EncodeToString(encoded))
	}
	text, err := get[json.RawMessage](ctx, r, run.Path()+"/journal", query)
	if err != nil {
		return nil, err
	}
	page := &runpb.JournalPage{}
	return page, protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(text, page)
}
