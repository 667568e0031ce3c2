package operator

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// revokedNamesMax limits the credentials that a sentence names.
const revokedNamesMax = 9

// revocations returns the revoked credentials of a node's cluster, or nil if there are none or its release does not report them.
func (o *Operator) revocations(ctx context.Context, address string) (*messages.Revocations, error) {
	r, err := get[messages.Revocations](ctx, o, address, apitypes.BackupRevocationsPath)
	if err != nil && !lacksRoute(err) {
		return nil, err
	}
	if len(r.GetTokens())+len(r.GetCertificates())+len(r.GetUsers()) == 0 {
		return nil, nil //nolint:nilnil // the manifest leaves out the field
	}
	return r, nil
}

func lacksRoute(err error) bool {
	e, ok := errors.AsType[*NodeError](err)
	return ok && e.Problem.Code == "not_found"
}

// restoreRevocations revokes the credentials that were revoked at the time of the backup. It retries until a node has the table that
// records the restore.
func (r *restore) restoreRevocations(ctx context.Context) error {
	revocations := r.in.Manifest().GetRevocations()
	if revocations == nil {
		return nil
	}
	deadline := time.Now().Add(r.cfg.Patience)
	for attempt := 0; ; attempt++ {
		addresses := r.o.addresses()
		result, err := r.o.revoke(ctx, addresses[attempt%len(addresses)], revocations)
		switch {
		case err == nil:
			r.o.sayRevoked(result)
			return nil
		case lacksRoute(err):
			r.o.sayRevoked(&apitypes.RestoredRevocations{Problem: "the nodes run an older release"})
			return nil
		case rejected(err) || time.Now().After(deadline):
			return fmt.Errorf("cannot revoke the credentials that the backup lists as revoked: %w", err)
		}
		if err := sched.Sleep(ctx, 200*time.Millisecond); err != nil {
			return err
		}
	}
}

func (o *Operator) revoke(ctx context.Context, address string, r *messages.Revocations) (*apitypes.RestoredRevocations, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	body, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	request := nodehttp.Request{Method: http.MethodPost, Address: address, Path: apitypes.RestoreRevocationsPath, Body: body}
	_, answer, err := o.client().Read(ctx, request)
	if err != nil {
		return nil, nodeError(request.Method, request.Path, err)
	}
	result := &apitypes.RestoredRevocations{}
	return result, json.Unmarshal(answer, result)
}

func (o *Operator) sayRevoked(r *apitypes.RestoredRevocations) {
	revoked := english.List(r.Revoked, revokedNamesMax)
	switch {
	case r.Problem != "" && r.Revoked != nil:
		o.Say("warning: %s; revoke %s in the access file of each node", r.Problem, revoked)
	case r.Problem != "":
		o.Say("warning: %s, so the revocations in the backup are not in force", r.Problem)
	case r.Revoked != nil:
		o.Say("revoked as in the backup's cluster: %s", revoked)
	}
	if r.Members != nil {
		o.Say("warning: the backup's cluster had revoked the certificates of %s, which would lock out members of this one; "+
			"to end the old certificates, replace the CA with 'ringmaster certs renew --ca'", english.List(r.Members, revokedNamesMax))
	}
}
