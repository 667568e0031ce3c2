package backups

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/s3"
	"github.com/ringmaster/ringmaster/messages"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got the error %v, want %q", err, text)
	}
}

// fill writes two partitions with the same content, and returns their manifest.
func fill(d *Draft, day int, content []byte) (*messages.BackupManifest, error) {
	m := &messages.BackupManifest{
		Id: fmt.Sprint("b", day), ClusterId: "c", Program: "secret program", Time: time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC).UnixNano(),
	}
	sum := sha256.Sum256(content)
	for p := range uint64(2) {
		if err := writeFile(d.File, FileName(p), content); err != nil {
			return nil, err
		}
		m.Files = append(m.Files, &messages.BackupFile{Partition: p, Name: FileName(p), Bytes: uint64(len(content)), Sha256: sum[:]})
	}
	return m, nil
}

func begin(t *testing.T, location string, day int, content string, recipients ...string) (*Draft, *messages.BackupManifest) {
	t.Helper()
	d, err := Create(t.Context(), location, recipients)
	check(t, err)
	m, err := fill(d, day, []byte(content))
	check(t, err)
	return d, m
}

func write(t *testing.T, location string, day int, content string, recipients ...string) {
	t.Helper()
	d, m := begin(t, location, day, content, recipients...)
	check(t, d.Commit(m))
}

// read returns the content of partition 1.
func read(t *testing.T, location string, identities ...string) (string, error) {
	f, err := Open(t.Context(), location, identities)
	if err != nil {
		return "", err
	}
	defer f.Close()
	text, err := readSmall(f.Open, FileName(1), 1<<30)
	return string(text), err
}

func wantContent(t *testing.T, location, want string, identities ...string) {
	t.Helper()
	if got, err := read(t, location, identities...); err != nil || got != want {
		t.Errorf("%s has %.40q, want %.40q: %v", location, got, want, err)
	}
}

// states returns NAME:STATE for each backup, without the random part of a temporary name.
func states(t *testing.T, location string) string {
	t.Helper()
	entries, err := List(t.Context(), location)
	check(t, err)
	var list []string
	for _, e := range entries {
		list = append(list, temporary.ReplaceAllString(e.Name, "$1")+":"+string(e.State))
	}
	return strings.Join(list, " ")
}

func wantStates(t *testing.T, location, want string) {
	t.Helper()
	if got := states(t, location); got != want {
		t.Errorf("%s has %q, want %q", location, got, want)
	}
}

// lifeCycle writes, lists, reads and deletes backups below an empty location.
func lifeCycle(t *testing.T, location string) {
	at := func(name string) string { return Join(location, name) }
	check(t, Probe(t.Context(), location))
	wantStates(t, location, "")
	write(t, at("z old ü+&"), 1, "first")
	write(t, at("new"), 3, "third", s3test.Recipient)
	d, m := begin(t, at("lost"), 2, "second", s3test.Recipient)
	m.Lost = []uint64{1}
	check(t, d.Commit(m))
	check(t, d.Abort())
	running, m := begin(t, at("new2"), 4, "fourth")
	wantStates(t, location, "new2:incomplete new:complete lost:partial z old ü+&:complete")
	wantStates(t, at("new"), "new:complete")
	wantContent(t, at("z old ü+&"), "first")
	wantContent(t, at("new"), "third", s3test.Identity)
	if _, err := read(t, at("new2")); err == nil {
		t.Error("an incomplete backup opens")
	}
	_, err := Create(t.Context(), at("new"), nil)
	wantError(t, err, "already exists")
	wantError(t, Delete(t.Context(), location), "is not a backup")

	// A writer that was given up for dead neither finishes nor harms its successor.
	check(t, Delete(t.Context(), at("new2")))
	write(t, at("new2"), 5, "fifth")
	if _, err := fill(running, 4, []byte("stale")); err == nil || running.Commit(m) == nil {
		t.Error("a deleted backup continues")
	}
	check(t, running.Abort())
	wantContent(t, at("new2"), "fifth")

	for _, name := range []string{"new", "new", "lost", "z old ü+&"} {
		check(t, Delete(t.Context(), at(name)))
	}
	wantStates(t, location, "new2:complete")
	check(t, Delete(t.Context(), at("new2")))
	wantStates(t, location, "")
}

func TestLifeCycleInDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "shop")
	lifeCycle(t, dir)
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}

func TestLifeCycleInStore(t *testing.T) {
	s := s3test.Start(t)
	lifeCycle(t, s.Location("prod/shop"))
	if left := s.Keys(); len(left) > 0 {
		t.Errorf("left: %v", left)
	}
}

// raceForName lets writers compete for one name.
func raceForName(t *testing.T, location string) {
	var wait sync.WaitGroup
	won := make([]bool, 4)
	for i := range won {
		wait.Go(func() {
			d, err := Create(t.Context(), location, nil)
			if err != nil {
				return
			}
			m, err := fill(d, 1+i, fmt.Append(nil, "writer ", i))
			won[i] = err == nil && d.Commit(m) == nil
			if err := d.Abort(); err != nil {
				t.Error(err)
			}
		})
	}
	wait.Wait()
	winner := slices.Index(won, true)
	if winner < 0 { // in a store, all of them may give up
		wantStates(t, location, "")
		return
	}
	if slices.Contains(won[winner+1:], true) {
		t.Errorf("%s: several writers succeeded: %v", location, won)
	}
	wantContent(t, location, fmt.Sprint("writer ", winner))
}

func TestOneWriterGetsAName(t *testing.T) {
	s := s3test.Start(t)
	raceForName(t, s.Location("race"))
	for _, name := range []string{"b", "b.tar"} {
		path := filepath.Join(t.TempDir(), name)
		late, m := begin(t, path, 1, "late")
		write(t, path, 2, "early")
		wantError(t, late.Commit(m), "already exists")
		check(t, late.Abort())
		wantContent(t, path, "early")
		wantStates(t, filepath.Dir(path), name+":complete")
	}

	// A whole backup is written between a writer's first look and its claim.
	var once atomic.Bool
	s.SetFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && !once.Swap(true) {
			write(t, s.Location("b"), 1, "early")
		}
		return false
	})
	_, err := Create(t.Context(), s.Location("b"), nil)
	wantError(t, err, "already exists")
	wantContent(t, s.Location("b"), "early")

	_, err = Create(t.Context(), s.Location("claimed"), nil)
	check(t, err)
	_, err = Create(t.Context(), s.Location("claimed"), nil)
	wantError(t, err, "is being written")
	wantStates(t, s.Location("claimed"), "claimed:incomplete")
}

// interruptUpload leaves a backup with nothing but a claim and a pending upload.
func interruptUpload(t *testing.T, location string) *Draft {
	d, err := Create(t.Context(), location, nil)
	check(t, err)
	f, err := d.File(FileName(0))
	check(t, err)
	_, err = f.Write(make([]byte, s3.PartBytes))
	check(t, err)
	return d
}

func TestOutageLeavesAnIncompleteBackup(t *testing.T) {
	s := s3test.Start(t)
	write(t, s.Location("shop/good"), 1, "good")
	kept := s.Keys()
	d := interruptUpload(t, s.Location("shop/bad"))
	s.SetFault(s3test.Down)
	_, err := fill(d, 2, []byte("x"))
	if _, is := errors.AsType[*WriteError](err); !is {
		t.Errorf("got %v, want a WriteError", err)
	}
	wantError(t, d.Abort(), "backup delete s3://backups/shop/bad")

	// A list that skipped what it cannot read would make an older backup the newest.
	s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
		return strings.HasSuffix(r.URL.Path, ManifestName) && s3test.Down(w, r)
	})
	_, err = List(t.Context(), s.Location("shop"))
	wantError(t, err, "unreachable")

	s.SetFault(nil)
	wantStates(t, s.Location("shop"), "bad:incomplete good:complete")
	if len(s.Uploads()) != 1 {
		t.Fatalf("uploads: %v", s.Uploads())
	}
	check(t, Delete(t.Context(), s.Location("shop/bad")))
	if !slices.Equal(s.Keys(), kept) || len(s.Uploads()) > 0 {
		t.Errorf("left: %v, %v", s.Keys(), s.Uploads())
	}
}

// After each request that writes or deletes, the backup is whole or listed as incomplete.
func TestEveryInterruptionIsVisible(t *testing.T) {
	s := s3test.Start(t)
	for _, recipients := range [][]string{nil, {s3test.Recipient}} {
		var mu sync.Mutex
		var seen []string
		s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
			if r.Method == http.MethodGet {
				return false
			}
			mu.Lock()
			defer mu.Unlock()
			s.Store.ServeHTTP(w, r) // the response leaves when this function returns
			seen = append(seen, states(t, s.Location("shop")))
			if seen[len(seen)-1] == "b:complete" {
				wantContent(t, s.Location("shop/b"), "rows", s3test.Identity)
			}
			return true
		})
		write(t, s.Location("shop/b"), 1, "rows", recipients...)
		check(t, Delete(t.Context(), s.Location("shop/b")))
		mu.Lock()
		if got := slices.Compact(seen); !slices.Equal(got, []string{"b:incomplete", "b:complete", "b:incomplete", ""}) {
			t.Errorf("states: %q", got)
		}
		mu.Unlock()
	}
}

func TestDamageIsListed(t *testing.T) {
	s := s3test.Start(t)
	for i, name := range []string{"short", "missing", "changed", "sealed"} {
		write(t, s.Location(name), 1+i, "rows", map[bool][]string{true: {s3test.Recipient}}[name == "sealed"]...)
	}
	s.Put("short/"+FileName(1), []byte("ro"))
	s.Remove("missing/" + FileName(0))
	s.Put("changed/"+ManifestName, append(s.Get("changed/"+ManifestName), ' '))
	s.Put("sealed/"+FileName(1)+".age", s.Get("sealed/" + FileName(1) + ".age")[:100])
	entries, err := List(t.Context(), s.Location(""))
	check(t, err)
	if len(entries) != 4 {
		t.Fatalf("%+v", entries)
	}
	for _, e := range entries {
		want := map[string]string{
			"short": "has 2 bytes", "missing": "is missing", "changed": "does not match", "sealed": "has 100 bytes",
		}[e.Name]
		if e.State != Damaged || !strings.Contains(e.Problem, want) {
			t.Errorf("%+v, want %q", e, want)
		}
	}
}

func TestOtherFilesAreLeftAlone(t *testing.T) {
	s := s3test.Start(t)
	dir := t.TempDir()
	others := []string{"b/notes.txt", "photos.tar", "site/manifest.json", "b.partial-notes"}
	write(t, s.Location("b"), 1, "rows")
	write(t, Join(dir, "b"), 1, "rows")
	for _, name := range others {
		s.Put(name, []byte("mine"))
		check(t, errors.Join(os.MkdirAll(filepath.Dir(Join(dir, name)), 0o700), os.WriteFile(Join(dir, name), []byte("mine"), 0o600)))
	}
	for _, location := range []string{dir, s.Location("")} {
		wantStates(t, location, "b:damaged")
		check(t, Delete(t.Context(), Join(location, "b")))
		for _, name := range []string{"site", "photos.tar", "b"} {
			wantError(t, Delete(t.Context(), Join(location, name)), "is not a backup")
		}
	}
	for _, name := range others {
		if text, err := os.ReadFile(Join(dir, name)); string(text) != "mine" || string(s.Get(name)) != "mine" {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestFilesOfFileManagersAreIgnored(t *testing.T) {
	s := s3test.Start(t)
	dir := t.TempDir()
	write(t, s.Location("b"), 1, "rows")
	write(t, Join(dir, "b"), 1, "rows")
	for _, name := range []string{"b/.DS_Store", "b/Thumbs.db", "b/desktop.ini", "b/._manifest.json", ".DS_Store", "._b.tar"} {
		s.Put(name, []byte("icons"))
		check(t, os.WriteFile(Join(dir, name), []byte("icons"), 0o600))
	}
	var packed bytes.Buffer
	w := tar.NewWriter(&packed)
	check(t, errors.Join(w.AddFS(os.DirFS(Join(dir, "b"))), w.Close()))
	copied := Join(t.TempDir(), "b.tar")
	check(t, os.WriteFile(copied, packed.Bytes(), 0o600))
	wantContent(t, copied, "rows")

	for _, location := range []string{dir, s.Location("")} {
		wantStates(t, location, "b:complete")
		wantContent(t, Join(location, "b"), "rows")
		check(t, Delete(t.Context(), Join(location, "b")))
		wantStates(t, location, "")
	}
	if _, err := os.Stat(Join(dir, "b")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the directory of the deleted backup: got %v", err)
	}
}

func TestCopiesBetweenStoreAndDisk(t *testing.T) {
	s := s3test.Start(t)
	dir := t.TempDir()
	write(t, s.Location("b"), 1, "rows")
	for _, key := range s.Keys() {
		check(t, os.WriteFile(filepath.Join(dir, filepath.Base(key)), s.Get(key), 0o600))
	}
	wantContent(t, dir, "rows")

	archive := filepath.Join(t.TempDir(), "b.tar")
	write(t, archive, 2, "packed", s3test.Recipient)
	content, err := os.ReadFile(archive)
	check(t, err)
	s.Put("uploaded/b.tar", content)
	wantStates(t, s.Location("uploaded"), "b.tar:complete")
	wantContent(t, s.Location("uploaded/b.tar"), "packed", s3test.Identity)
	check(t, Delete(t.Context(), s.Location("uploaded/b.tar")))
	wantStates(t, s.Location("uploaded"), "")
}

func TestEncryption(t *testing.T) {
	second, secondRecipient, err := NewKey()
	check(t, err)
	stranger, _, err := NewKey()
	check(t, err)
	dir := filepath.Join(t.TempDir(), "b")
	plain := t.TempDir()
	write(t, dir, 1, "secret rows", s3test.Recipient, secondRecipient)
	wantContent(t, dir, "secret rows", stranger, second)
	if _, err := read(t, dir); !errors.Is(err, ErrNoIdentity) {
		t.Errorf("without an identity: %v", err)
	}
	if _, err := read(t, dir, stranger); !errors.Is(err, ErrWrongIdentity) {
		t.Errorf("with another identity: %v", err)
	}

	// The checksums are those of the stored files, and age alone turns these into an ordinary backup.
	identity, err := age.ParseX25519Identity(s3test.Identity)
	check(t, err)
	sums, err := os.ReadFile(filepath.Join(dir, SumsName))
	check(t, err)
	entries, err := os.ReadDir(dir)
	check(t, err)
	for _, e := range entries {
		stored, err := os.ReadFile(filepath.Join(dir, e.Name()))
		check(t, err)
		if bytes.Contains(stored, []byte("secret")) ||
			(e.Name() != SumsName && !bytes.Contains(sums, fmt.Appendf(nil, "%x  %s\n", sha256.Sum256(stored), e.Name()))) {
			t.Errorf("%s is readable, or has no checksum", e.Name())
		}
		if name, encrypted := strings.CutSuffix(e.Name(), ".age"); encrypted {
			in, err := age.Decrypt(bytes.NewReader(stored), identity)
			check(t, err)
			text, err := io.ReadAll(in)
			check(t, errors.Join(err, os.WriteFile(filepath.Join(plain, name), text, 0o600)))
		}
	}
	wantContent(t, plain, "secret rows")
}

func TestKeys(t *testing.T) {
	hybrid, err := age.GenerateHybridIdentity()
	check(t, err)
	dir := filepath.Join(t.TempDir(), "b")
	write(t, dir, 1, "rows", hybrid.Recipient().String())
	wantContent(t, dir, "rows", hybrid.String())
	own, ownRecipient, err := NewKey()
	check(t, err)
	for _, recipients := range [][]string{{ownRecipient, hybrid.Recipient().String()}, {hybrid.Recipient().String(), ownRecipient}} {
		mixed := filepath.Join(t.TempDir(), "b")
		write(t, mixed, 1, "rows", recipients...)
		wantContent(t, mixed, "rows", hybrid.String())
		wantContent(t, mixed, "rows", own)
	}
	wantError(t, CheckRecipients([]string{s3test.Recipient[:40]}), "not a public key")
	wantError(t, CheckRecipients([]string{""}), "not a public key")
	wantError(t, CheckIdentities([]string{s3test.Recipient}), "is a public key")
	for _, err := range []error{CheckRecipients([]string{s3test.Identity}), CheckIdentities([]string{s3test.Identity[:50]})} {
		if err == nil || strings.Contains(err.Error(), s3test.Identity[16:40]) {
			t.Errorf("no error, or one with the secret key: %v", err)
		}
	}
}

func TestInvalidLocations(t *testing.T) {
	s := s3test.Start(t)
	for location, want := range map[string]string{
		"":                         "empty",
		"s3:/backups/b":            "cannot begin with s3:/",
		"gs://backups/b":           "cannot begin with gs://",
		"s3://":                    "not the name of a bucket",
		"s3://localhost:1/b":       "AWS_ENDPOINT_URL",
		"s3://me:pw@backups/b":     "no credentials",
		"s3://backups/b?region=x":  "no parameters",
		"s3://backups/a/../b":      "invalid part",
		"s3://backups//b":          "invalid part",
		"s3://backups":             "needs a name",
		"s3://backups/shop/":       "needs a name",
		"s3://backups/b.tar":       "not a tar file",
		"s3://backups/b.partial-1": "name of an incomplete backup",
	} {
		_, err := Create(t.Context(), location, nil)
		wantError(t, err, want)
	}
	if len(s.Keys()) > 0 {
		t.Errorf("objects: %v", s.Keys())
	}
}

func TestUnreadableBackupHidesNoOther(t *testing.T) {
	s := s3test.Start(t)
	write(t, s.Location("shop/old"), 1, "old")
	write(t, s.Location("shop/new"), 2, "new")
	refuse := func(prefix string, status int, code string) {
		s.SetFault(func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodGet && strings.Contains(r.URL.Path, prefix) && s3test.Reject(status, code)(w, r)
		})
	}
	for code, status := range map[string]int{"InvalidObjectState": 403, "AccessDenied": 403, "KMS.DisabledException": 400} {
		refuse("/shop/old/", status, code)
		wantStates(t, s.Location("shop"), "old:damaged new:complete")
	}
	refuse("/shop/", http.StatusForbidden, "AccessDenied")
	_, err := List(t.Context(), s.Location("shop"))
	wantError(t, err, "denies it")

	refuse("/shop/old/", http.StatusForbidden, "InvalidObjectState")
	wantStates(t, s.Location("shop/old"), "old:damaged")
	check(t, Delete(t.Context(), s.Location("shop/old")))
	wantStates(t, s.Location("shop"), "new:complete")
}

// A crash just before the rename leaves all files under the temporary name.
func TestUnpublishedBackupDoesNotOpen(t *testing.T) {
	for _, suffix := range []string{"", tarSuffix} {
		dir := t.TempDir()
		name := filepath.Join(dir, "b"+suffix)
		left := filepath.Join(dir, "b"+partialInfix+"1"+suffix)
		write(t, name, 1, "first")
		check(t, os.Rename(name, left))
		wantStates(t, dir, "b:incomplete")
		_, err := read(t, left)
		wantError(t, err, "is incomplete")
	}
}
