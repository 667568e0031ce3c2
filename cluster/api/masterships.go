package api

import (
	"net/http"
	"slices"
	"time"
)

// MastershipChange is a change of the master of one partition, as one node saw it.
type MastershipChange struct {
	Time      time.Time `json:"time"`
	Partition uint64    `json:"partition"`
	// From and To are the names of the old and the new master; empty: there was or is none.
	From string `json:"from"`
	To   string `json:"to"`
}

// MastershipsView is the response of GET /v1/masterships.
type MastershipsView struct {
	Node    string             `json:"node"`
	Changes []MastershipChange `json:"changes"`
}

// MastershipsPath is the path of a MastershipsView.
const MastershipsPath = "/v1/masterships"

// serveMasterships answers GET /v1/masterships: the newest changes since this node started,
// oldest first.
func (s *Server) serveMasterships(w http.ResponseWriter, r *http.Request) {
	values, p := parseQuery(r, "since")
	var since time.Time
	if p == nil {
		since, p = timeParameter(values, "since")
	}
	if p != nil {
		p.write(w)
		return
	}
	changes := slices.DeleteFunc(s.cfg.Masterships(), func(c MastershipChange) bool { return c.Time.Before(since) })
	writeJSON(w, http.StatusOK, MastershipsView{Node: s.self(), Changes: changes})
}
