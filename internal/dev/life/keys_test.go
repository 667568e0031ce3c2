package life

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/cluster/certs"
	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/cmd"
)

// This file has the actions that replace keys, certificates and tokens.

// storeSecret writes the result of 'certs secret' where nodes and commands read it.
func (l *life) storeSecret(flags ...string) {
	l.must(certs.WriteFile(l.site.path("cluster-secret"), []byte(l.run(append([]string{"certs", "secret"}, flags...)...).stdout)))
	if l.site.allUseSecret {
		l.run("certs", "client", "admin", "--role", "admin")
	}
}

// updateSecret follows a rotation in a cluster that has started with a secret.
func (l *life) updateSecret() {
	if l.site.allUseSecret {
		l.storeSecret("--certs-dir", l.site.authorityDir())
	}
}

func (l *life) rotateGossipKey() {
	var before, added struct {
		Key     string
		Members []struct{ Keys []string }
	}
	l.read(&before, "keyring", "list")
	l.read(&added, "keyring", "add")
	l.insist("keyring", "use", added.Key)
	l.restart(l.anyMember())
	l.insist("keyring", "remove", before.Members[0].Keys[0])
	l.updateSecret()
}

// rotateSecret changes the secret of a subscription while it is paused.
func (l *life) rotateSecret() {
	secret := webhook.NewSecret()
	l.run("subscription", "pause", eventsName)
	l.events.change(func() { l.events.secret = secret })
	l.run("subscription", "update", eventsName, "--secret-file", l.secretFile(secret))
	l.letWork(1)
	l.run("subscription", "resume", eventsName)
}

// rotateCertificates replaces all certificates, and their authority.
func (l *life) rotateCertificates() {
	l.run("certs", "renew", "--ca", "--certs-dir", l.site.authorityDir())
	l.updateSecret()
	l.insist("certs", "renew", "--finish-ca", "--certs-dir", l.site.authorityDir())
	l.updateSecret()
	browser := &tls.Dialer{Config: l.issuePublicCertificate()}
	for _, node := range l.site.members {
		l.await("true: that "+node+" shows the new public certificate", func() error {
			conn, err := browser.DialContext(l.ctx, "tcp", l.site.addressOf(node))
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

// issuePublicCertificate gives all nodes a certificate for browsers from a new CA, and returns a browser's configuration.
func (l *life) issuePublicCertificate() *tls.Config {
	authority, err := certs.Create(l.t.TempDir(), certs.Options{})
	l.must(err)
	pair, err := authority.Node("public", []string{"app.example"}, 0)
	l.must(err)
	l.must(certs.WriteFile(l.site.path("public.pem"), slices.Concat(pair.Certificate, pair.Key)))
	browser := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: "app.example", RootCAs: x509.NewCertPool()}
	browser.RootCAs.AppendCertsFromPEM(authority.Roots())
	return browser
}

// grant lets a token, its ticket and a certificate call at every node, and then at none.
func (l *life) grant() {
	name := "caller" + strconv.Itoa(l.step)
	token := l.site.path("token")
	ticket := l.site.path("ticket")
	created := l.run("access", "token", name, "--role", "caller", "--tickets", "--certs-dir", l.site.authorityDir())
	l.must(os.WriteFile(token, []byte(created.stdout), 0o600))
	l.run("certs", "client", name+"-client", "--role", "caller")
	certificate := l.site.path("certs", "clients", name+"-client")
	anonymous := l.t.TempDir()
	authority, err := os.ReadFile(filepath.Join(l.site.adminDir(), "ca.crt"))
	l.must(err)
	l.must(os.WriteFile(anonymous+"/ca.crt", authority, 0o600))

	withToken := []string{"--certs-dir", anonymous, "--token-file", token}
	issued := l.insist(append([]string{"access", "ticket", "account/any", "--subject", "ann", "--method", "State"}, withToken...)...)
	l.must(os.WriteFile(ticket, []byte(issued.stdout), 0o600))
	credentials := [][]string{withToken, {"--certs-dir", anonymous, "--token-file", ticket}, {"--certs-dir", certificate}}
	l.awaitExit(cmd.ExitOK, credentials)
	l.revoke(name, credentials[:2]...)
	l.revoke(name+"-client", credentials[2])
	l.revoked[name] = strings.TrimSpace(created.stdout)
	l.revoked["the ticket of "+name] = strings.TrimSpace(issued.stdout)
	l.awaitExit(cmd.ExitForbidden, credentials)
	l.must(os.RemoveAll(certificate))
}

var inForceOn = regexp.MustCompile(`(?m)^in force on (.*)$`)

// revoke revokes a name. No node that the command names may accept the credentials from then on.
func (l *life) revoke(name string, credentials ...[]string) {
	o := l.insist("access", "revoke", name, "--certs-dir", l.site.authorityDir())
	named := inForceOn.FindStringSubmatch(o.stderr)
	if named == nil {
		l.must(fmt.Errorf("true: the command names no node that obeys: %s", o))
		return
	}
	for _, node := range l.site.members {
		if !slices.Contains(strings.Fields(strings.ReplaceAll(named[1], ",", "")), node) {
			continue
		}
		for _, flags := range credentials {
			call := append([]string{"call", "account/any", "State", "--addr", l.site.addressOf(node)}, flags...)
			if accepted := l.attempt(l.ctx, call...); accepted.code == cmd.ExitOK {
				l.must(fmt.Errorf("true: %s accepts %s after %s", node, name, o))
			}
		}
	}
}

// checkRevocations checks every revoked token and ticket on every node.
func (l *life) checkRevocations() {
	for name, token := range l.revoked {
		for _, node := range l.site.members {
			var accepted bool
			l.await("true: that "+node+" refuses "+name, func() error {
				header := http.Header{"Authorization": {"Bearer " + token}}
				const query = "/v1/actors/account/any/State"
				_, err := l.site.request(l.ctx, http.MethodPost, l.site.addressOf(node), query, header, []byte("{}"))
				accepted = err == nil
				if accepted || errors.Is(err, errUnauthenticated) {
					return nil
				}
				return err
			})
			if accepted {
				l.must(fmt.Errorf("true: %s accepts %s, which is revoked", node, name))
			}
		}
	}
}

// awaitExit waits until a query with each of some credentials has an exit code at every node.
func (l *life) awaitExit(code int, credentials [][]string) {
	for _, address := range l.site.addressesOf(l.site.members) {
		for _, flags := range credentials {
			l.await("true: the exit code "+strconv.Itoa(code), func() error {
				if o := l.attempt(l.ctx, append([]string{"call", "account/any", "State", "--addr", address}, flags...)...); o.code != code {
					return fmt.Errorf("%s", o)
				}
				return nil
			})
		}
	}
}
