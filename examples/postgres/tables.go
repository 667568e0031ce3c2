package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

// tables has the statements for the tables of one kind.
type tables struct {
	kind string
	// names replaces the placeholders in statements with quoted names.
	names *strings.Replacer
}

// newTables starts all names of its own with an underscore, which no kind can.
func newTables(schema, kind string) *tables {
	name := func(parts ...string) string { return pgx.Identifier(parts).Sanitize() }
	index := fmt.Sprintf("_%.12x", sha256.Sum256([]byte(kind)))
	return &tables{kind, strings.NewReplacer(
		"{schema}", name(schema), "{entries_schema}", name(schema+entriesSuffix),
		"{states}", name(schema, kind), "{entries}", name(schema+entriesSuffix, kind), "{progress}", name(schema, "_progress"),
		"{key_index}", name(index+"_key"), "{hash_index}", name(index+"_hash"),
	)}
}

func (t *tables) sql(statement string) string { return t.names.Replace(statement) }

const createTables = `
CREATE TABLE IF NOT EXISTS {progress} (
	kind text, partition bigint, version text COLLATE "C" NOT NULL, copying boolean NOT NULL, changed_at timestamptz NOT NULL,
	checkpoint text, checkpoint_version text COLLATE "C", PRIMARY KEY (kind, partition));
CREATE TABLE IF NOT EXISTS {states} (
	key text COLLATE "C", state jsonb, state_text text, state_binary bytea, behavior_version bigint NOT NULL,
	changed_at timestamptz NOT NULL, version text COLLATE "C" NOT NULL, hash text COLLATE "C" NOT NULL,
	CONSTRAINT {key_index} PRIMARY KEY (key));
CREATE INDEX IF NOT EXISTS {hash_index} ON {states} (hash);
CREATE TABLE IF NOT EXISTS {entries} (
	key text COLLATE "C", bucket text COLLATE "C", entry bytea, entry_text text, value jsonb, value_text text, value_binary bytea,
	changed_at timestamptz NOT NULL, version text COLLATE "C" NOT NULL, hash text COLLATE "C" NOT NULL,
	CONSTRAINT {key_index} PRIMARY KEY (key, bucket, entry));
CREATE INDEX IF NOT EXISTS {hash_index} ON {entries} (hash)`

// create creates the missing schemas and tables. The kind's progress then no longer describes its rows.
func (t *tables) create(ctx context.Context, tx pgx.Tx) error {
	// Concurrent statements with IF NOT EXISTS can fail.
	if _, err := tx.Exec(ctx, "SELECT pg_advisory_xact_lock(hashtext($1))", t.sql("{schema}")); err != nil {
		return err
	}
	for _, schema := range []string{t.sql("{schema}"), t.sql("{entries_schema}")} {
		// IF NOT EXISTS would need the right to create schemas even if they exist.
		var missing bool
		err := tx.QueryRow(ctx, "SELECT to_regnamespace($1) IS NULL", schema).Scan(&missing)
		if missing {
			_, err = tx.Exec(ctx, "CREATE SCHEMA "+schema)
		}
		if err != nil {
			return err
		}
	}
	if err := t.addCheckpoints(ctx, tx); err != nil {
		return err
	}
	var complete bool
	err := tx.QueryRow(ctx, "SELECT num_nulls(to_regclass($1), to_regclass($2), to_regclass($3)) = 0",
		t.sql("{states}"), t.sql("{entries}"), t.sql("{progress}")).Scan(&complete)
	if err != nil || complete {
		return err
	}
	if _, err := tx.Exec(ctx, t.sql(createTables)); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, t.sql("DELETE FROM {progress} WHERE kind = $1"), t.kind)
	return err
}

// addCheckpoints extends the progress table of an older adapter.
func (t *tables) addCheckpoints(ctx context.Context, tx pgx.Tx) error {
	// ALTER TABLE would lock the table even if it has the columns.
	var exists bool
	err := tx.QueryRow(ctx, "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = 'checkpoint')",
		t.sql("{progress}")).Scan(&exists)
	if err != nil || exists {
		return err
	}
	_, err = tx.Exec(ctx, t.sql(`ALTER TABLE IF EXISTS {progress} ADD checkpoint text, ADD checkpoint_version text COLLATE "C"`))
	return err
}

// progress is the newest version of a partition, and its checkpoint. Each is empty if there is none.
type progress struct{ version, checkpoint string }

// getProgress ignores a checkpoint if an older adapter has advanced the version since.
const getProgress = `
SELECT coalesce(max(version), ''), coalesce(max(checkpoint) FILTER (WHERE checkpoint_version = version), '')
FROM {progress} WHERE kind = $1 AND partition = $2`

// lockProgress waits for other transactions of a partition, and returns its progress.
func (t *tables) lockProgress(ctx context.Context, tx pgx.Tx, partition uint64) (stored progress, err error) {
	b := &pgx.Batch{}
	b.Queue("SELECT pg_advisory_xact_lock(hashtext($1), $2)", t.sql("{states}"), partition)
	b.Queue(t.sql(getProgress), t.kind, partition).
		QueryRow(func(row pgx.Row) error { return row.Scan(&stored.version, &stored.checkpoint) })
	err = tx.SendBatch(ctx, b).Close()
	return stored, err
}

const (
	putStates = `
INSERT INTO {states} (key, state, state_text, state_binary, changed_at, version, hash, behavior_version)
SELECT * FROM unnest($1::text[], $2::text[]::jsonb[], $3::text[], $4::bytea[], $5::timestamptz[], $6::text[], $7::text[], $8::bigint[])
ON CONFLICT (key) DO UPDATE SET state = excluded.state, state_text = excluded.state_text, state_binary = excluded.state_binary,
	changed_at = excluded.changed_at, version = excluded.version, behavior_version = excluded.behavior_version`
	putEntries = `
INSERT INTO {entries} (key, value, value_text, value_binary, changed_at, version, hash, bucket, entry, entry_text)
SELECT * FROM unnest($1::text[], $2::text[]::jsonb[], $3::text[], $4::bytea[], $5::timestamptz[], $6::text[], $7::text[],
	$8::text[], $9::bytea[], $10::text[])
ON CONFLICT (key, bucket, entry) DO UPDATE SET value = excluded.value, value_text = excluded.value_text,
	value_binary = excluded.value_binary, changed_at = excluded.changed_at, version = excluded.version`
	deleteEntries = `DELETE FROM {entries} WHERE (key, bucket, entry) IN (SELECT * FROM unnest($1::text[], $2::text[], $3::bytea[]))`
	// A NULL for copying keeps its value.
	putProgress = `
INSERT INTO {progress} AS p (kind, partition, version, copying, changed_at, checkpoint, checkpoint_version)
VALUES ($1, $2, $3, coalesce($4, true), $5, $6, $3)
ON CONFLICT (kind, partition) DO UPDATE SET version = $3, copying = coalesce($4, p.copying), changed_at = $5,
	checkpoint = $6, checkpoint_version = $3`
)

// writes returns the statements that store an outcome, which ends with the change last.
func (t *tables) writes(o *outcome, last *change) *pgx.Batch {
	var removed []string
	var states, put, deleted columns
	for key, a := range o.actors {
		if a.removed {
			removed = append(removed, key)
		}
		if a.state != nil {
			states.add(a.state)
		}
		for _, c := range a.entries {
			if c.eventType == webhook.EntryPut {
				put.add(c)
			} else {
				deleted.add(c)
			}
		}
	}
	b := &pgx.Batch{}
	queue := func(rows int, statement string, args ...any) {
		if rows > 0 {
			b.Queue(t.sql(statement), args...)
		}
	}
	queue(len(removed), "DELETE FROM {states} WHERE key = ANY($1)", removed)
	queue(len(removed), "DELETE FROM {entries} WHERE key = ANY($1)", removed)
	queue(len(deleted.keys), deleteEntries, deleted.keys, deleted.buckets, deleted.entries)
	queue(len(states.keys), putStates, append(states.common(), states.behaviorVersions)...)
	queue(len(put.keys), putEntries, append(put.common(), put.buckets, put.entries, put.entryTexts)...)
	var copying *bool
	if o.started != nil || o.ended != nil {
		copying = new(o.ended == nil)
	}
	if end := o.ended; end != nil {
		for _, table := range []string{"{states}", "{entries}"} {
			b.Queue(t.sql("DELETE FROM "+table+" WHERE hash BETWEEN $1 AND $2 AND version < $3"), end.FirstHash, end.LastHash, end.Since)
		}
	}
	b.Queue(t.sql(putProgress), t.kind, last.Partition, last.Version, copying, last.time, last.Checkpoint)
	return b
}

// columns holds rows as one array for each column. nil is NULL.
type columns struct {
	keys, versions, hashes, buckets []string
	values, texts, entryTexts       []*string
	binaries, entries               [][]byte
	behaviorVersions                []uint64
	times                           []time.Time
}

// withoutNUL replaces the one character that jsonb can't store. It skips escaped backslashes.
var withoutNUL = strings.NewReplacer(`\\`, `\\`, `\u0000`, `\ufffd`)

func (c *columns) add(r *change) {
	var value, text, entryText *string
	if exact := string(r.Value); exact != "" {
		value = new(withoutNUL.Replace(exact))
		if *value != exact {
			text = &exact
		}
	}
	if len(r.EntryText) == len(r.Entry) {
		entryText = &r.EntryText
	}
	c.keys = append(c.keys, r.key)
	c.versions = append(c.versions, r.Version)
	c.hashes = append(c.hashes, r.Hash)
	c.values = append(c.values, value)
	c.texts = append(c.texts, text)
	c.binaries = append(c.binaries, r.Binary)
	c.buckets = append(c.buckets, r.Bucket)
	c.entryTexts = append(c.entryTexts, entryText)
	c.entries = append(c.entries, append([]byte{}, r.Entry...)) // an empty key is not NULL
	c.behaviorVersions = append(c.behaviorVersions, r.BehaviorVersion)
	c.times = append(c.times, r.time)
}

// common returns the columns that both tables have.
func (c *columns) common() []any {
	return []any{c.keys, c.values, c.texts, c.binaries, c.times, c.versions, c.hashes}
}
