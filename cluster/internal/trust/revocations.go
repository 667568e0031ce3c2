package trust

import (
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/lineage"
	"github.com/ringmaster/ringmaster/messages"
)

// This file carries revocations through a backup into a new cluster, whose access file may be as old as the cluster secret.

// serveRevocations answers for the manifest of a backup. A nil Share has none.
func (s *Share) serveRevocations(w http.ResponseWriter, _ *http.Request) {
	r := &messages.Revocations{}
	if s != nil {
		r = s.policy.Revocations()
		r.Authority = s.authority()
	}
	api.Respond(w, r, nil)
}

// authority names the first CA of the cluster.
func (s *Share) authority() string {
	if own := s.tls.Certificate(); own != nil {
		return lineage.First(own.Issuer)
	}
	return ""
}

func (s *Share) serveRestoredRevocations(w http.ResponseWriter, r *http.Request) {
	var revocations messages.Revocations
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, accessFileMax))
	if err == nil {
		err = api.ParseJSON(body, &revocations)
	}
	if err != nil {
		api.Respond(w, nil, &api.RouteError{Status: http.StatusBadRequest, Code: "invalid", Message: err.Error()})
		return
	}
	result, err := s.restore(r.Context(), &revocations)
	api.Respond(w, result, err)
}

// restore puts the revocations of a backup in force on the members.
func (s *Share) restore(ctx context.Context, r *messages.Revocations) (*apitypes.RestoredRevocations, error) {
	result := &apitypes.RestoredRevocations{}
	if s == nil {
		result.Problem = "the nodes have no access file"
		return result, nil
	}
	// Otherwise the role operator could revoke credentials at any time.
	if s.members.Table().GetRestoring() == 0 {
		return nil, &api.RouteError{Status: http.StatusConflict, Code: "conflict", Message: "this node knows of no restore in progress"}
	}
	if r.GetAuthority() != s.authority() {
		r.Certificates = nil // they don't work here, and new ones may have their names
	}
	r.Certificates = slices.DeleteFunc(r.Certificates, func(name string) bool {
		isMember := s.isMember(name)
		if isMember {
			result.Members = append(result.Members, name)
		}
		return isMember
	})
	var err error
	result.Revoked, err = s.policy.Revoke(r)
	switch {
	case errors.Is(err, access.ErrNoRevision):
		result.Problem = err.Error()
	case err != nil:
		return nil, err
	default:
		s.Sync(ctx) // the others get them when they return, like any edit
	}
	return result, nil
}

// isMember reports whether the revocation of a name would lock out a member.
func (s *Share) isMember(name string) bool {
	var names []string
	if own := s.tls.Certificate(); own != nil {
		names = slices.Clone(own.DNSNames)
	}
	for _, m := range s.members.Table().GetMembers() {
		names = append(names, m.GetName())
	}
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(other, name) })
}
