//go:build unix

package concord_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

func needKeyspaces(t *testing.T) {
	t.Helper()
	if os.Getenv(testcluster.ServerVariable) != "" {
		t.Skip("etcd has no keyspaces")
	}
}

func nameOf(err error) string {
	if e := (*concord.Error)(nil); errors.As(err, &e) {
		return e.Name
	}
	return fmt.Sprint("no Error: ", err)
}

func TestOnlyOneShardHasARevision(t *testing.T) {
	needKeyspaces(t)
	ctx := limited(t)
	must(t, open(t).CreateKeyspace(ctx, "revisions", concord.KeyspaceSettings{Shards: 1, Partitioning: concord.ByTag}))
	client := openWith(t, concord.Config{Keyspace: "revisions"})
	written, err := client.Put(ctx, "{a}/1", nil)
	must(t, err)
	revision, err := client.Revision(ctx)
	must(t, err)
	equal(t, "revision of the only shard", revision, written)

	must(t, open(t).CreateKeyspace(ctx, "no-revisions", concord.KeyspaceSettings{Shards: 3, Partitioning: concord.ByTag}))
	client = openWith(t, concord.Config{Keyspace: "no-revisions"})
	_, err = client.Revision(ctx)
	equal(t, "Revision", nameOf(err), "KEYSPACE_IS_SHARDED")
	equal(t, "advice", strings.Contains(err.Error(), "Snapshot"), true)
	empty, err := client.Batch(ctx)
	must(t, err)
	equal(t, "revision of an empty batch", empty.Revision, 0)

	all, err := client.Watch(ctx, concord.AllKeys())
	must(t, err)
	defer all.Close()
	tagged, err := client.Watch(ctx, concord.Prefix("{a}/"))
	must(t, err)
	defer tagged.Close()
	written, err = client.Put(ctx, "{a}/1", nil)
	must(t, err)
	must(t, second(all.Next(ctx)))
	must(t, second(tagged.Next(ctx)))
	equal(t, "revision of a watch of all shards", all.Revision(), 0)
	equal(t, "revision of a watch of one shard", tagged.Revision(), written)

	for _, err := range client.Scan(ctx, concord.AllKeys(), concord.ByCreation()) {
		equal(t, "scan by creation", nameOf(err), "KEYSPACE_IS_SHARDED")
	}
}

func TestContradictorySettingsCreateNoKeyspace(t *testing.T) {
	client := open(t)
	for _, settings := range []concord.KeyspaceSettings{
		{Shards: -1}, {Partitioning: concord.ByTag}, {Shards: 2, Partitioning: concord.ByPath}, {Shards: 2, PathSegments: 1},
		{Shards: 2, Partitioning: 7},
	} {
		var e *concord.Error
		if err := client.CreateKeyspace(limited(t), "wrong", settings); !errors.As(err, &e) || e.Endpoint != "" {
			t.Errorf("%+v gave %v", settings, err)
		}
	}
}

func TestCursorPassesEachRevisionWithItsLastEvent(t *testing.T) {
	client, ctx, keys := open(t), limited(t), concord.Prefix("cursor/")
	start, err := client.Revision(ctx)
	must(t, err)
	cursors := []string{fmt.Sprint(start)}
	if os.Getenv(testcluster.ServerVariable) == "" {
		snapshot, err := client.Snapshot(ctx, keys)
		must(t, err)
		cursors = append(cursors, snapshot.Cursor())
	}
	must(t, second(client.Batch(ctx, concord.OpPut("cursor/a", nil), concord.OpPut("cursor/b", nil))))
	must(t, second(client.Put(ctx, "cursor/c", nil)))
	must(t, second(client.Put(ctx, "cursor/d", nil)))
	resume := func(cursor string) (*concord.Snapshot, *concord.Watcher) {
		snapshot, err := client.SnapshotAt(keys, cursor)
		must(t, err)
		watcher, err := snapshot.Watch(ctx)
		must(t, err)
		t.Cleanup(watcher.Close)
		return snapshot, watcher
	}
	for _, cursor := range cursors {
		_, watcher := resume(cursor) // its first message has all four events
		for _, want := range []string{"a", "a", "abc", "abcd"} {
			snapshot, resumed := resume(watcher.Cursor())
			seen := ""
			for kv, err := range snapshot.Scan(ctx) {
				must(t, err)
				seen += strings.TrimPrefix(kv.Key, "cursor/")
			}
			event, err := resumed.Next(ctx)
			must(t, err)
			equal(t, "scan and next event", seen+strings.TrimPrefix(event.KeyValue.Key, "cursor/"), want)
			must(t, second(watcher.Next(ctx)))
		}
	}

	future, err := client.SnapshotAt(keys, "1000000000")
	must(t, err)
	_, err = future.Watch(ctx)
	equal(t, "a revision that the keyspace has not reached", errors.Is(err, concord.ErrCompacted), true)
}

// goneHolder is a lock whose key does not exist.
type goneHolder struct{}

func (goneHolder) Key() string  { return "guard/lock/1" }
func (goneHolder) Token() int64 { return 2 }

func TestIgnoredGuardPreventsTheCommit(t *testing.T) {
	client, ctx, runs := open(t), limited(t), 0
	careless := func(tx *concord.Tx) error {
		runs++
		_ = tx.Guard(goneHolder{})
		return tx.Put("guard/data", nil)
	}
	equal(t, "lost", errors.Is(client.Transact(ctx, careless), concord.ErrLeaseLost), true)
	equal(t, "runs", runs, 1)
	equal(t, "not written", errors.Is(second(client.Get(ctx, "guard/data")), concord.ErrKeyNotFound), true)

	needKeyspaces(t)
	err := client.TransactAcross(ctx, func(all *concord.Keyspaces) error { return careless(all.In("")) })
	equal(t, "lost across keyspaces", errors.Is(err, concord.ErrLeaseLost), true)
}

func TestWatchFromARevisionKeepsTheRevisionsOfItsShard(t *testing.T) {
	needKeyspaces(t)
	ctx, keys := limited(t), concord.Prefix("{a}/")
	must(t, open(t).CreateKeyspace(ctx, "located", concord.KeyspaceSettings{Shards: 2, Partitioning: concord.ByTag}))
	client := openWith(t, concord.Config{Keyspace: "located"})
	put := func(key string) int64 {
		revision, err := client.Put(ctx, key, nil)
		must(t, err)
		return revision
	}
	watch := func(from int64) *concord.Watcher {
		watcher, err := client.Watch(ctx, keys, concord.FromRevision(from))
		must(t, err)
		t.Cleanup(watcher.Close)
		return watcher
	}
	first := put("{a}/1")
	past, future := watch(first), watch(first+2)
	equal(t, "revision before the first event", past.Revision(), first-1)
	equal(t, "revision of a watch of the future", future.Revision(), first+1)
	put("{a}/2")
	last := put("{a}/3")
	for watcher, want := range map[*concord.Watcher]int64{past: first, future: last} {
		event, err := watcher.Next(ctx)
		must(t, err)
		equal(t, "first event", event.KeyValue.ModRevision, want)
	}

	manage(t, "keyspace compact located")
	var compacted *concord.CompactedError
	equal(t, "compacted", errors.As(second(watch(first).Next(ctx)), &compacted), true)
	equal(t, "revisions of the error", *compacted, concord.CompactedError{Requested: first, Compacted: last})
	_, err := client.Watch(ctx, concord.AllKeys(), concord.FromRevision(last))
	equal(t, "several shards", nameOf(err), "KEYSPACE_IS_SHARDED")
	equal(t, "the cursor has a position", strings.HasPrefix(past.Cursor(), "shards:"), true)
}

func TestSnapshotOfOneShardScansByCreation(t *testing.T) {
	needKeyspaces(t)
	ctx := limited(t)
	must(t, open(t).CreateKeyspace(ctx, "creation", concord.KeyspaceSettings{Shards: 2, Partitioning: concord.ByTag}))
	for _, keyspace := range []string{"", "creation"} {
		client := openWith(t, concord.Config{Keyspace: keyspace})
		must(t, second(client.Put(ctx, "{creation}/b", nil)))
		must(t, second(client.Put(ctx, "{creation}/a", nil)))
		snapshot, err := client.Snapshot(ctx, concord.Prefix("{creation}/"))
		must(t, err)
		order := ""
		for kv, err := range snapshot.Scan(ctx, concord.ByCreation()) {
			must(t, err)
			order += strings.TrimPrefix(kv.Key, "{creation}/")
		}
		equal(t, "order", order, "ba")
	}
}

func TestLoginToAShardedKeyspaceLeavesTheOwnOneUnsharded(t *testing.T) {
	manage(t, "keyspace create own --transactions")
	manage(t, "keyspace create foreign --shards=2")
	users := map[string]concord.User{"foreign": {Username: "root", Password: "secret"}}
	client, ctx := openWith(t, concord.Config{Keyspace: "own", KeyspaceUsers: users}), limited(t)
	must(t, client.TransactAcross(ctx, func(tx *concord.Keyspaces) error {
		return errors.Join(tx.In("").Put("a", nil), tx.In("").Put("b", nil), tx.In("foreign").Put("a", nil))
	}))
	scanned := 0
	for _, err := range client.Scan(ctx, concord.AllKeys(), concord.PageSize(1)) {
		must(t, err)
		must(t, second(client.Put(ctx, "c", nil)))
		scanned++
	}
	equal(t, "keys at the revision of the first page", scanned, 2)
}
