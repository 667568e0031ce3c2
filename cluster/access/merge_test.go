package access_test

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/big"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
)

// member is the policy of a node, with its files.
type member struct {
	*access.Policy
	t    *testing.T
	file string
}

func members(t *testing.T, count int, text string) []*member {
	t.Helper()
	var list []*member
	for range count {
		m := &member{t: t, file: filepath.Join(t.TempDir(), "access.yaml")}
		m.write(text)
		m.start()
		t.Cleanup(func() { m.Close() })
		list = append(list, m)
	}
	return list
}

func (m *member) must(_ any, err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *member) start() {
	m.t.Helper()
	var err error
	m.Policy, err = access.New(access.Config{File: m.file, HistoryFile: m.file + ".history"})
	m.must(nil, err)
}

func (m *member) write(text string) { m.must(nil, os.WriteFile(m.file, []byte(text), 0o600)) }

func (m *member) text() string {
	text, err := os.ReadFile(m.file)
	m.must(nil, err)
	return string(text)
}

// edit replaces texts in the file, as a person does.
func (m *member) edit(oldNew ...string) { m.write(strings.NewReplacer(oldNew...).Replace(m.text())) }

func (m *member) add(name, secret string) {
	m.must(nil, access.AddToken(m.file,
		access.Token{Name: name, Hash: access.HashOf(secret), Roles: access.RoleList{"caller"}}))
}

func (m *member) accepts(secret string) bool {
	_, err := m.Authenticate(m.t.Context(), access.Credentials{Token: secret})
	return err == nil
}

func (m *member) takes(from *member) {
	m.t.Helper()
	m.must(from.Reload())
	text, _ := from.Shared()
	m.must(m.Adopt(text))
}

// settle exchanges files until nothing changes, and checks which tokens all nodes accept.
func settle(t *testing.T, all []*member, valid map[string]bool) {
	t.Helper()
	for round, changed := 0, true; changed; round++ {
		if round > 5 {
			t.Fatalf("the files keep changing:\n%s", all[0].text())
		}
		changed = false
		for _, to := range all {
			before, _ := to.Shared()
			for _, from := range all {
				to.takes(from)
			}
			after, _ := to.Shared()
			changed = changed || !bytes.Equal(before, after)
		}
	}
	for i, m := range all {
		for secret, want := range valid {
			if got := m.accepts(secret); got != want {
				t.Fatalf("node %d accepts %s: %t, want %t\n%s", i, secret, got, want, m.text())
			}
		}
	}
}

var (
	leakedLine = `  - {name: leaked, hash: "` + hash("leaked") + `", role: admin}` + "\n"
	startFile  = "# ours\nrevision: 1\ntokens:\n" + leakedLine +
		`  - {name: web, hash: "` + hash("web") + `", role: admin} # the shop` + "\n"
)

func TestWithdrawalSurvivesOtherEdits(t *testing.T) {
	for name, withdraw := range map[string]func(*member){
		"revoked":          func(m *member) { m.must(access.Revoke(m.file, "leaked")) },
		"removed":          func(m *member) { m.edit(leakedLine, "", "revision: 1", "revision: 2") },
		"without revision": func(m *member) { m.edit(leakedLine, "") },
		"name used again":  func(m *member) { m.must(access.Revoke(m.file, "leaked")); m.add("leaked", "other") },
		"while stopped":    func(m *member) { m.Close(); m.edit(leakedLine, ""); m.start() },
	} {
		t.Run(name, func(t *testing.T) {
			all := members(t, 3, startFile)
			all[0].Close()
			withdraw(all[1])
			settle(t, all[1:], map[string]bool{"leaked": false})
			all[0].edit(`role: admin}`+"\n", `role: operator}`+"\n")
			for _, name := range []string{"a", "b", "c"} {
				all[0].add(name, name)
			}
			all[0].start()
			settle(t, all, map[string]bool{"leaked": false, "web": true, "a": true, "c": true})
			if text := all[2].text(); !strings.Contains(text, "# ours") ||
				!strings.Contains(text, "# the shop") || strings.Contains(text, "history") {
				t.Errorf("the comments have changed:\n%s", text)
			}
		})
	}
}

func TestConcurrentEditsOfOneEntry(t *testing.T) {
	all := members(t, 2, `revision: 1
certificates:
  - {name: revoked, role: admin}
  - {name: alice, role: admin}
oidc:
  - issuer: https://login.example
    audience: ringmaster
    grants:
      - {value: interns, role: admin}
      - {value: sre, role: admin}
`)
	all[0].edit("      - {value: interns, role: admin}\n", "", "alice, role: admin", "alice, role: viewer")
	all[1].edit("{value: sre,", "{value: dev, role: caller}\n      - {value: sre,",
		"alice, role: admin", "alice, role: admin, kinds: [cart]", "revision: 1", "revision: 9")
	settle(t, all, nil)
	for _, m := range all {
		f, err := access.ReadFile(m.file)
		m.must(nil, err)
		got := fmt.Sprint(f.Certificates, f.OIDC[0].Grants)
		//nolint:dupword // the values of two fields
		want := "[{revoked {[admin] [] [] [] false} false} {alice {[viewer] [cart] [] [] false} false}] " +
			"[{dev {[caller] [] [] [] false}} {sre {[admin] [] [] [] false}}]"
		if got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestTokensWithOneName(t *testing.T) {
	all := members(t, 2, startFile)
	all[0].add("ci", "one")
	all[1].add("ci", "two")
	settle(t, all, map[string]bool{"one": true, "two": true})
	all[0].must(access.Revoke(all[0].file, "ci"))
	settle(t, all, map[string]bool{"one": false, "two": false})
}

func TestOldCopyOfTheFile(t *testing.T) {
	for _, revision := range []string{"1", "4", "100"} {
		all := members(t, 2, startFile)
		all[0].must(access.Revoke(all[0].file, "leaked"))
		all[0].must(access.Revoke(all[0].file, "alice"))
		all[0].add("a", "a")
		settle(t, all, nil)
		all[1].write(strings.Replace(startFile, "revision: 1", "revision: "+revision, 1))
		all[1].must(all[1].Reload())
		if all[1].accepts("leaked") {
			t.Errorf("revision %s: the token works again", revision)
		}
		// Only a lower revision shows that the file is old rather than edited.
		settle(t, all, map[string]bool{"leaked": false, "web": true, "a": revision == "1"})
		want := revision != "100"
		if got := strings.Contains(all[0].text(), "alice"); got != want {
			t.Errorf("revision %s: the certificate is revoked: %t, want %t", revision, got, want)
		}
	}
}

// No other node can return what an old copy lacks, so the operator must learn of it.
func TestOldCopyNamesMissingTokens(t *testing.T) {
	m := &member{t: t, file: filepath.Join(t.TempDir(), "access.yaml")}
	m.write(startFile)
	m.add("deploy", "a")
	m.add("retired", "b")
	m.must(access.Revoke(m.file, "retired"))
	var log strings.Builder
	policy, err := access.New(access.Config{File: m.file, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	m.must(nil, err)
	m.write(startFile)
	m.must(policy.Reload())
	policy.Close()
	if want := "missing_tokens=[deploy]"; !strings.Contains(log.String(), want) {
		t.Errorf("the log lacks %q:\n%s", want, log.String())
	}
}

// A file with a mistake stays as it is, but revocations of other nodes count.
func TestRevocationReachesBrokenFile(t *testing.T) {
	all := members(t, 2, startFile)
	all[1].edit("tokens", "tokns")
	all[0].must(access.Revoke(all[0].file, "leaked"))
	all[0].add("a", "a")
	all[1].takes(all[0])
	if all[1].accepts("leaked") || all[1].Problem() == nil || !strings.Contains(all[1].text(), "tokns") {
		t.Errorf("problem %v, file:\n%s", all[1].Problem(), all[1].text())
	}
	all[1].edit("tokns", "tokens")
	settle(t, all, map[string]bool{"leaked": false, "a": true})
}

// Programs without histories store what they receive if its revision is higher, and edit it.
func TestFilesWithoutHistory(t *testing.T) {
	m := members(t, 1, startFile)[0]
	other := &member{t: t, file: filepath.Join(t.TempDir(), "access.yaml")}
	other.write(startFile)
	other.must(access.Revoke(other.file, "leaked"))
	m.add("a", "a")
	m.add("b", "b")
	m.must(m.Adopt([]byte(other.text())))
	text, revision := m.Shared()
	if m.accepts("leaked") || !m.accepts("a") || revision <= 3 {
		t.Fatalf("after a concurrent revocation:\n%s", text)
	}
	other.write(regexp.MustCompile(`(?m)^.*name: web.*\n`).ReplaceAllString(string(text), ""))
	other.add("c", "c")
	m.add("d", "d")
	m.must(m.Adopt([]byte(other.text())))
	other.start() // it is upgraded
	defer other.Close()
	settle(t, []*member{m, other}, map[string]bool{"leaked": false, "web": false, "a": true, "c": true, "d": true})
}

func TestNoEditIsLost(t *testing.T) {
	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 0))
		all := members(t, 3, startFile)
		valid := map[string]bool{"web": true}
		for step := range 30 {
			m := all[random.IntN(len(all))]
			switch names := slices.Sorted(maps.Keys(valid)); random.IntN(5) {
			case 0, 1:
				name := fmt.Sprint("t", step)
				m.add(name, name)
				valid[name] = true
			case 2:
				name := names[random.IntN(len(names))]
				what, err := access.Revoke(m.file, name)
				m.must(nil, err)
				valid[name] = valid[name] && what != "token"
			case 3:
				m.Close()
				m.start()
			}
			m.takes(all[random.IntN(len(all))])
		}
		settle(t, all, valid)
	}
}

func TestConcurrentCommands(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("directories have no locks")
	}
	all := members(t, 2, startFile)
	valid := map[string]bool{}
	errs := make([]error, 8)
	var commands sync.WaitGroup
	for i := range errs {
		name := fmt.Sprint("t", i)
		valid[name], valid["other"+name] = true, true
		commands.Go(func() {
			errs[i] = access.AddToken(all[0].file,
				access.Token{Name: name, Hash: access.HashOf(name), ReadState: true})
		})
		all[1].add("other"+name, "other"+name)
		all[0].takes(all[1])
	}
	commands.Wait()
	all[0].must(nil, errors.Join(errs...))
	settle(t, all, valid)
}

func TestFileWithoutRevisionLiftsNoRevocation(t *testing.T) {
	m := members(t, 1, "revision: 1\n")[0]
	m.add("web", "secret")
	m.must(access.Revoke(m.file, "web"))
	m.must(access.Revoke(m.file, "old-laptop"))
	m.must(m.Reload())
	whole := regexp.MustCompile(`revision: \d+\n`).ReplaceAllString(m.text(), "")
	laptop := &x509.Certificate{DNSNames: []string{"old-laptop"}, SerialNumber: big.NewInt(1)}
	for _, text := range []string{"", "# all gone\n", strings.Replace(whole, "revoked: true", "revoked: false", 1)} {
		m.write(text)
		if _, err := m.Reload(); err == nil || !strings.Contains(err.Error(), "lost its revision") {
			t.Errorf("%q: got %v, want a refusal", text, err)
		}
		if m.accepts("secret") || !m.Revoked(laptop) {
			t.Errorf("%q has lifted a revocation", text)
		}
	}
	m.write(whole)
	m.must(m.Reload())
}
