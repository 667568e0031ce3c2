package master

// scanQueue orders lists and lookups by their arrival, but has only one count in line at a time. A client that counts a large
// kind keeps dozens of long scans waiting, and a lookup behind all of them would time out.
type scanQueue struct {
	line []*read
	// counts are all waiting counts. The first one is in line too.
	counts []*read
}

func (q *scanQueue) push(rd *read) {
	if rd.isCount() {
		q.counts = append(q.counts, rd)
		if len(q.counts) > 1 {
			return
		}
	}
	q.line = append(q.line, rd)
}

func (q *scanQueue) pop() *read {
	rd := q.line[0]
	q.line[0], q.line = nil, q.line[1:]
	if rd.isCount() {
		q.counts[0], q.counts = nil, q.counts[1:]
		if len(q.counts) > 0 {
			q.line = append(q.line, q.counts[0])
		}
	}
	return rd
}

func (rd *read) isCount() bool {
	q := rd.held.req.Call.GetQuestion()
	page := q.GetPage()
	return q.GetList().GetCount() || q.GetFind().GetCount() || page.GetList().GetCount() || page.GetFind().GetCount()
}
