package streams

import (
	"net/http/httptest"
	"testing"
	"testing/synctest"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

// stalledClient accepts no bytes until resume is closed.
type stalledClient struct {
	*httptest.ResponseRecorder
	resume chan struct{}
}

func (c stalledClient) Write(p []byte) (int, error) {
	<-c.resume
	return len(p), nil
}

func TestStreamsTakeTurnsAtEncodingButNotAtWriting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ws := New(t.Context(), Config{})
		slots := cap(ws.encoders)
		encoding := make(chan struct{}, 3*slots)
		encoded := make(chan struct{})
		resume := make(chan struct{})
		defer close(resume)
		for range 3 * slots {
			stream := &SSE{begun: true, out: ws.newWriter(stalledClient{httptest.NewRecorder(), resume})}
			stream.show = func(*messages.EventRow, actors.Position) any {
				encoding <- struct{}{}
				<-encoded
				return "event"
			}
			go stream.emit(&directory.WatchItem{Event: &messages.EventRow{}})
		}
		synctest.Wait()
		if len(encoding) != slots {
			t.Errorf("%d streams encode at once, want %d", len(encoding), slots)
		}
		close(encoded)
		synctest.Wait()
		if len(encoding) != 3*slots {
			t.Errorf("%d of %d streams got their turn while clients stall", len(encoding), 3*slots)
		}
	})
}
