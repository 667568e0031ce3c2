package actorcmd

import (
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// bucketsText counts the entries of the behavior's own buckets.
func bucketsText(p *term.Page, buckets []apitypes.BucketView) {
	var rows [][]string
	for _, b := range buckets {
		if !protocol.IsRelationBucket(b.Bucket) {
			rows = append(rows, []string{b.Bucket, entriesCell(b)})
		}
	}
	if len(rows) > 0 {
		p.Linef("")
		p.Table([]string{"BUCKET", "ENTRIES"}, rows)
	}
}

func entriesCell(b apitypes.BucketView) string {
	entries := strconv.FormatUint(b.Entries, 10)
	if b.More {
		return "more than " + entries
	}
	return entries
}

// relationsText names the entries of the reserved buckets, and counts those that the node has left out.
func relationsText(p *term.Page, actor *apitypes.ActorView) {
	for _, list := range []struct {
		bucket, noun string
		header       []string
		rows         [][]string
	}{
		{protocol.TopicsBucket, "topics", []string{"TOPIC", "METHOD"}, relationRows(actor.Topics)},
		{protocol.WatchedBucket, "watches", []string{"WATCHES", "METHOD"}, relationRows(actor.Watches)},
		{protocol.WatchersBucket, "watchers", []string{"WATCHED BY", "METHOD"}, relationRows(actor.Watchers)},
		{protocol.MembersBucket, "members", []string{"MEMBER", "CALLER", "SINCE"}, memberRows(actor.Members)},
	} {
		var all apitypes.BucketView
		if i := slices.IndexFunc(actor.Buckets, func(b apitypes.BucketView) bool { return b.Bucket == list.bucket }); i >= 0 {
			all = actor.Buckets[i]
		}
		shown := uint64(len(list.rows))
		omits := all.Entries > shown || (all.More && all.Entries == shown)
		if shown > 0 || omits {
			p.Linef("")
		}
		if shown > 0 {
			p.Table(list.header, list.rows)
		}
		if omits {
			p.Linef("%s shown: %d of %s", list.noun, shown, entriesCell(all))
		}
	}
}

func relationRows(relations []apitypes.RelationView) (rows [][]string) {
	for _, r := range relations {
		rows = append(rows, []string{term.Printable(r.Name), r.Method})
	}
	return rows
}

func memberRows(members []apitypes.ActorMemberView) (rows [][]string) {
	for _, m := range members {
		rows = append(rows, []string{term.Printable(m.ID), term.Printable(m.Caller), m.Since.Format(time.RFC3339)})
	}
	return rows
}
