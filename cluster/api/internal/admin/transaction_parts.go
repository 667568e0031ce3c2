package admin

import (
	"net/http"
	"strconv"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/turnview"
)

// partReader is an optional method of Operations.
type partReader interface {
	TransactionParts(group, from uint64) (*turnview.PartPage, error)
}

// transactionParts reads a page of a log, for the plan of a recovery.
func (b *Backup) transactionParts(r *http.Request) (*turnview.PartPage, *httpio.Problem) {
	reader, ok := b.Operations.(partReader)
	if !ok {
		return nil, httpio.NewProblem(http.StatusNotFound, "not_found", "this server has no logs")
	}
	q := r.URL.Query()
	group, err := strconv.ParseUint(q.Get("group"), 10, 32)
	if err != nil {
		return nil, httpio.Invalid("group %.40q is not the number of a partition", q.Get("group"))
	}
	from, err := strconv.ParseUint(q.Get("from"), 10, 64)
	if err != nil {
		return nil, httpio.Invalid("from %.40q is not the index of an entry", q.Get("from"))
	}
	page, err := reader.TransactionParts(group, from)
	if err != nil {
		return nil, httpio.Internal(err.Error())
	}
	return page, nil
}
