package api_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"testing"

	"github.com/gobwas/ws"

	"github.com/ringmaster/ringmaster/cluster/client/wire"
)

// upgradeInLines opens a connection whose header Connection has two lines.
func upgradeInLines(t *testing.T, address, path, protocol string) (net.Conn, *bufio.Reader) {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: n1\r\nConnection: keep-alive\r\nConnection: Upgrade\r\nUpgrade: %s\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n", path, protocol)
	in := bufio.NewReader(conn)
	response, err := http.ReadResponse(in, nil)
	if err != nil || response.StatusCode != http.StatusSwitchingProtocols {
		t.Fatalf("%s: got %v, %v", path, response, err)
	}
	response.Body.Close()
	return conn, in
}

func TestHandshakesAndCloseCodes(t *testing.T) {
	n := start(t)
	upgradeInLines(t, n.addr, wire.LinkPath, wire.LinkProtocol)
	for _, c := range []struct {
		frame ws.Frame
		want  ws.StatusCode
	}{
		{ws.NewTextFrame([]byte("[]")), 1002},
		{ws.NewTextFrame([]byte(`{"type":"call","key":"\ud83d"}`)), 1002},
		{ws.NewBinaryFrame([]byte("{}")), 1003},
		{ws.NewTextFrame([]byte("{\"id\":1,\"key\":\"\xff\"}")), 1007},
		{ws.NewTextFrame(make([]byte, 2<<20)), 1009},
		{ws.NewCloseFrame(nil), 1000},
		{ws.NewCloseFrame([]byte{3}), 1002},
		{ws.NewCloseFrame(ws.NewCloseFrameBody(1005, "")), 1002},
		{ws.NewCloseFrame([]byte("\x03\xe8\xff")), 1007},
	} {
		conn, in := upgradeInLines(t, n.addr, "/v1/socket", "websocket")
		ws.WriteFrame(conn, ws.MaskFrame(ws.NewTextFrame([]byte(`{"type":"hello"}`))))
		ws.WriteFrame(conn, ws.MaskFrame(c.frame))
		frame, err := ws.ReadFrame(in) //nolint:staticcheck // the peer is our own server
		for err == nil && frame.Header.OpCode != ws.OpClose {
			frame, err = ws.ReadFrame(in) //nolint:staticcheck // the peer is our own server
		}
		if got, _ := ws.ParseCloseFrameData(frame.Payload); got != c.want {
			t.Errorf("%.20q: got %d, %v; want %d", c.frame.Payload, got, err, c.want)
		}
	}
}
