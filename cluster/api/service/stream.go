package service

import (
	"context"
	"errors"
	"math"
	"net/http"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
)

// StreamHandler returns the handler of a method that streams the replies of a query. follow passes
// each reply to send: in its JSON form if json is set, else in binary form.
func (e *Endpoint) StreamHandler(
	follow func(ctx context.Context, r *Request, json bool, send func(reply []byte) error) error, options ...connect.HandlerOption,
) http.Handler {
	serve := func(ctx context.Context, in *connect.Request[rawMessage], out *connect.ServerStream[rawMessage]) error {
		r, err := e.request(in.Msg, in.Header(), out.ResponseHeader())
		if err != nil {
			return e.Error(err)
		}
		err = follow(ctx, r, isJSON(in.Header()), func(reply []byte) error { return out.Send(&rawMessage{data: reply}) })
		if _, failed := errors.AsType[*actors.Error](err); failed {
			return e.Error(err)
		}
		return err
	}
	// Each subscriber would compress the same reply again.
	return connect.NewServerStreamHandler(e.Path, serve, rawOptions(options, math.MaxInt))
}
