//go:build unix

package concord_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func TestWatchReturnsEventsInOrder(t *testing.T) {
	client, ctx := open(t), limited(t)
	watcher, err := client.Watch(ctx, concord.Prefix("watch/"), concord.WithBefore())
	must(t, err)
	first, err := client.Put(ctx, "watch/a", []byte("1"))
	must(t, err)
	_, err = client.Put(ctx, "other", nil)
	must(t, err)
	_, err = client.Put(ctx, "watch/a", []byte("2"))
	must(t, err)
	_, err = client.Delete(ctx, "watch/a")
	must(t, err)
	var seen []string
	for event, err := range watcher.Events() {
		must(t, err)
		text := string(event.KeyValue.Value)
		if event.Deleted {
			text = "deleted"
		}
		if event.Before != nil {
			text += " after " + string(event.Before.Value)
		}
		if seen = append(seen, text); len(seen) == 3 {
			break
		}
	}
	equal(t, "events", fmt.Sprint(seen), "[1 2 after 1 deleted after 2]")
	equal(t, "revision", watcher.Revision(), first+3)
	watcher.Close()
	for event, err := range watcher.Events() {
		t.Fatalf("a closed watcher returned %v, %v", event, err)
	}
	if _, err := watcher.Next(ctx); !errors.Is(err, concord.ErrClosed) {
		t.Fatalf("a closed watcher gave %v", err)
	}

	// The same history once more, without the deletion.
	again, err := client.Watch(ctx, concord.Key("watch/a"), concord.FromRevision(first), concord.WithoutDeletes())
	must(t, err)
	defer again.Close()
	for _, want := range []string{"1", "2"} {
		event, err := again.Next(ctx)
		must(t, err)
		equal(t, "value", string(event.KeyValue.Value), want)
	}
}

func TestWatchReportsACompaction(t *testing.T) {
	// Another member may learn of the compaction later.
	client, ctx := open(t, cluster.Nodes[0].Endpoint), limited(t)
	first, err := client.Put(ctx, "compact/a", nil)
	must(t, err)
	last, err := client.Put(ctx, "compact/a", nil)
	must(t, err)
	etcd, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints(), Logger: zap.NewNop()})
	must(t, err)
	defer func() { _ = etcd.Close() }()
	_, err = etcd.Compact(ctx, last)
	must(t, err)
	_, err = client.Revision(ctx)
	must(t, err)

	watcher, err := client.Watch(ctx, concord.Key("compact/a"), concord.FromRevision(first))
	if err == nil {
		_, err = watcher.Next(ctx)
	}
	var compacted *concord.CompactedError
	if !errors.As(err, &compacted) || !errors.Is(err, concord.ErrCompacted) || !errors.Is(err, rpctypes.ErrCompacted) {
		t.Fatalf("a compacted revision gave %v", err)
	}
	equal(t, "requested", compacted.Requested, first)
	equal(t, "compacted", compacted.Compacted, last)
	if _, err := client.Get(ctx, "compact/a", concord.AtRevision(first)); !errors.Is(err, concord.ErrCompacted) {
		t.Fatalf("a read of a compacted revision gave %v", err)
	}
}

func TestWatchEndsWithItsContext(t *testing.T) {
	client := open(t)
	ctx, cancel := context.WithCancel(limited(t))
	watcher, err := client.Watch(ctx, concord.AllKeys())
	must(t, err)
	cancel()
	if _, err := watcher.Next(limited(t)); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v", err)
	}
	_, err = client.Watch(limited(t), concord.Between("b", "a"))
	if err == nil {
		t.Fatal("an empty range was accepted")
	}
}

func TestLocalCopyOutlivesItsContextAndKeepsItsSnapshots(t *testing.T) {
	client, ctx := open(t), limited(t)
	must(t, second(client.Put(ctx, "copy/a", []byte("1"))))
	opening, cancel := context.WithCancel(ctx)
	local, err := client.LocalCopy(opening, concord.Prefix("copy/"))
	cancel()
	must(t, err)
	snapshot, changed := local.Pairs(), local.Changed()
	must(t, second(client.Put(ctx, "copy/a", []byte("2"))))
	for kv, _ := local.Get("copy/a"); string(kv.Value) != "2"; kv, _ = local.Get("copy/a") {
		<-changed
		changed = local.Changed()
	}
	equal(t, "snapshot", string(snapshot[0].Value), "1")
	local.Close()
	<-changed
	equal(t, "closed", errors.Is(local.Stale(), concord.ErrClosed), true)
}

func TestWatchReturnsALargeRevision(t *testing.T) {
	client, ctx := open(t), limited(t)
	const count = 5
	for i := range count {
		must(t, second(client.Put(ctx, fmt.Sprint("large/", i), make([]byte, 1e6))))
	}
	watcher, err := client.Watch(ctx, concord.Prefix("large/"), concord.WithBefore())
	must(t, err)
	defer watcher.Close()
	must(t, second(client.DeleteRange(ctx, concord.Prefix("large/"))))
	for deleted := 0; deleted < count; {
		event, err := watcher.Next(ctx)
		must(t, err)
		if event.Deleted {
			equal(t, "former size", len(event.Before.Value), 1e6)
			deleted++
		}
	}
}
