package storage

import (
	"bytes"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	"github.com/ringmaster/ringmaster/messages"
)

func FuzzDecodeVersion(f *testing.F) {
	f.Add(encodeVersion(1))
	f.Add([]byte(magic))
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, row []byte) {
		version, err := decodeVersion(row)
		if err == nil && !bytes.Equal(encodeVersion(version), row) {
			t.Errorf("decodeVersion(%x) = %d, which has another encoding", row, version)
		}
	})
}

func FuzzDecodeIdentity(f *testing.F) {
	for _, id := range []*messages.Identity{
		{},
		{NodeId: "01HF7YAT00ZZZZZZZZZZZZZZZZ", StoreId: "01HF7YAT01ZZZZZZZZZZZZZZZZ", Boot: 7, Name: "ada"},
		{NodeId: "n", StoreId: "s", Plan: &messages.BootstrapPlan{ClusterId: "c", Table: &messages.Table{Epoch: 1}}},
	} {
		row, err := encodeIdentity(id)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(row)
	}
	f.Fuzz(func(t *testing.T, row []byte) {
		id, err := decodeIdentity(row)
		if err != nil {
			return
		}
		again, err := encodeIdentity(id)
		if err != nil {
			t.Fatalf("the identity in %x cannot be encoded: %v", row, err)
		}
		same, err := decodeIdentity(again)
		if err != nil {
			t.Fatalf("the encoded identity of %x cannot be decoded: %v", row, err)
		}
		if diff := cmp.Diff(id, same, protocmp.Transform()); diff != "" {
			t.Errorf("the identity changed (-want +got):\n%s", diff)
		}
	})
}
