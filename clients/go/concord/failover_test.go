//go:build unix

package concord_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

// A load, a watch and a lease go on while the leader is killed: no acknowledged write is lost, and the
// watch returns each change once.
func TestKilledLeader(t *testing.T) {
	client, ctx := open(t), limited(t)
	watcher, err := client.Watch(ctx, concord.Prefix("load/"))
	must(t, err)
	defer watcher.Close()
	lease, err := client.Grant(ctx, testcluster.LongTTL)
	must(t, err)

	const writers = 8
	stop := make(chan struct{})
	var (
		group        sync.WaitGroup
		mu           sync.Mutex
		acknowledged = map[string]int64{}
		unknown      = map[string]bool{}
		after        int
		killed       bool
	)
	enough := make(chan struct{})
	for writer := range writers {
		group.Add(1)
		go func() {
			defer group.Done()
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				default:
				}
				key := fmt.Sprintf("load/%d/%d", writer, i)
				revision, err := client.Put(ctx, key, []byte(strconv.Itoa(i)), concord.WithLease(lease.ID()))
				mu.Lock()
				switch {
				case err == nil:
					acknowledged[key] = revision
					if killed {
						if after++; after == 10*writers {
							close(enough)
						}
					}
				case errors.Is(err, concord.ErrOutcomeUnknown):
					unknown[key] = true
				default:
					t.Errorf("%s: %v", key, err)
				}
				mu.Unlock()
			}
		}()
	}
	var added, doubtful atomic.Int64
	for range 2 {
		group.Add(1)
		go func() {
			defer group.Done()
			for added.Load() < 20 || !isClosed(stop) {
				switch err := client.Transact(ctx, increment("transact/killed")); {
				case err == nil:
					added.Add(1)
				case errors.Is(err, concord.ErrOutcomeUnknown):
					doubtful.Add(1)
				default:
					t.Error(err)
					return
				}
			}
		}()
	}
	seen := map[string]bool{}
	for len(seen) < 20 {
		event, err := watcher.Next(ctx)
		must(t, err)
		seen[event.KeyValue.Key] = true
	}
	leader, err := cluster.Leader()
	must(t, err)
	leader.Kill()
	mu.Lock()
	killed = true
	mu.Unlock()
	select {
	case <-enough:
	case <-ctx.Done():
		t.Error("too few writes after the end of the leader")
	}
	close(stop)
	group.Wait()
	must(t, leader.Start())
	must(t, lease.Err())
	kv, err := client.Get(ctx, "transact/killed")
	must(t, err)
	if n, err := strconv.ParseInt(string(kv.Value), 10, 64); err != nil || n < added.Load() || n > added.Load()+doubtful.Load() {
		t.Errorf("the counter is %d after %d increments and %d unknown ones: %v", n, added.Load(), doubtful.Load(), err)
	}

	found := map[string]int64{}
	for kv, err := range client.Scan(ctx, concord.Prefix("load/"), concord.PageSize(100)) {
		must(t, err)
		found[kv.Key] = kv.ModRevision
	}
	for key, revision := range acknowledged {
		equal(t, "revision of "+key, found[key], revision)
	}
	for key := range found {
		if acknowledged[key] == 0 && !unknown[key] {
			t.Errorf("%s was refused, but exists", key)
		}
	}
	last := int64(0)
	for len(seen) < len(found) {
		event, err := watcher.Next(ctx)
		must(t, err)
		kv := event.KeyValue
		if kv.ModRevision <= last || found[kv.Key] != kv.ModRevision || seen[kv.Key] {
			t.Fatalf("unexpected event %+v after revision %d", event, last)
		}
		last, seen[kv.Key] = kv.ModRevision, true
	}
	must(t, lease.Revoke(ctx))
	must(t, cluster.AwaitLeader())
	t.Logf("writes: %d acknowledged, %d unknown; transactions: %d and %d",
		len(acknowledged), len(unknown), added.Load(), doubtful.Load())
}

func isClosed(c chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// A frozen member keeps its connections. Reads, writes and watches move on to the others.
func TestFrozenMember(t *testing.T) {
	leader, err := cluster.Leader()
	must(t, err)
	follower := cluster.Nodes[0]
	if follower == leader {
		follower = cluster.Nodes[1]
	}
	for name, node := range map[string]*testcluster.Node{"leader": leader, "follower": follower} {
		t.Run(name, func(t *testing.T) {
			reader, writer, ctx := open(t), open(t), limited(t)
			reader.Prefer(node.Endpoint)
			watcher, err := reader.Watch(ctx, concord.Key("frozen/"+name))
			must(t, err)
			defer watcher.Close()
			reader.Prefer(node.Endpoint)
			writer.Prefer(node.Endpoint)
			node.Freeze()
			defer node.Thaw()
			if _, err := reader.Get(ctx, "frozen/a"); !errors.Is(err, concord.ErrKeyNotFound) {
				t.Fatal(err)
			}
			// By now, the writer has had no answer for a while. So it asks the member before it sends a change.
			// If the member was the leader, another one may still pass the change on to it: then only a
			// repetition helps.
			_, err = writer.Put(ctx, "frozen/"+name, []byte(node.Endpoint), concord.Repeatable())
			must(t, err)
			event, err := watcher.Next(ctx)
			must(t, err)
			equal(t, "event", string(event.KeyValue.Value), node.Endpoint)
		})
	}
	must(t, cluster.AwaitLeader())
}

// Without a majority, changes are refused and never applied; serializable reads work.
func TestNoLeader(t *testing.T) {
	client, ctx := open(t), limited(t)
	_, err := client.Put(ctx, "leaderless/a", nil, concord.Repeatable()) // a former leader may just have thawed
	must(t, err)
	leader, err := cluster.Leader()
	must(t, err)
	defer func() { must(t, cluster.AwaitLeader()) }()
	follower := cluster.Nodes[0]
	if follower == leader {
		follower = cluster.Nodes[1]
	}
	left := open(t, follower.Endpoint)
	_, err = left.Get(ctx, "leaderless/a") // waits until the follower has applied the put
	must(t, err)
	for _, node := range cluster.Nodes {
		if node != follower {
			node.Kill()
			defer func() { must(t, node.Start()) }()
		}
	}
	_, err = left.Get(ctx, "leaderless/a", concord.Serializable())
	must(t, err)
	testcluster.Patiently(t, time.Second, func(limit time.Duration) error {
		short, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		// At first, the member may still pass changes to the former leader.
		_, err := left.Put(short, "leaderless/b", nil)
		if errors.Is(err, concord.ErrOutcomeUnknown) || !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "no leader") {
			return fmt.Errorf("a put without a leader gave %w", err)
		}
		return nil
	})
	short, stop := context.WithTimeout(ctx, time.Second)
	defer stop()
	if _, err = left.Watch(short, concord.Key("leaderless/a")); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("a watch without a leader gave %v", err)
	}
}

// Close ends everything that the client still does, and its goroutines.
func TestCloseLeavesNoGoroutine(t *testing.T) {
	ctx := limited(t)
	client, err := concord.Open(ctx, concord.Config{Endpoints: cluster.Endpoints(), Connections: 2})
	must(t, err)
	lease, err := client.Grant(ctx, time.Minute)
	must(t, err)
	watcher, err := client.Watch(ctx, concord.AllKeys())
	must(t, err)
	waiting := make(chan error)
	go func() {
		_, err := watcher.Next(context.Background())
		waiting <- err
	}()
	must(t, client.Close())
	if err := <-waiting; !errors.Is(err, concord.ErrClosed) {
		t.Errorf("the watch ended with %v", err)
	}
	if !errors.Is(lease.Err(), concord.ErrClosed) {
		t.Errorf("the lease ended with %v", lease.Err())
	}
	if _, err := client.Get(ctx, "a"); !errors.Is(err, concord.ErrClosed) {
		t.Errorf("a closed client gave %v", err)
	}
	must(t, client.Close())
	// The connections end in the background, which runtime.Gosched gives time for.
	for ctx.Err() == nil {
		stacks := make([]byte, 1<<20)
		stacks = stacks[:runtime.Stack(stacks, true)]
		left := 0
		for _, stack := range strings.Split(string(stacks), "\n\n") {
			if strings.Contains(stack, "/concord.") || strings.Contains(stack, "google.golang.org/grpc") {
				left++
			}
		}
		if left == 0 {
			return
		}
		runtime.Gosched()
	}
	t.Fatal("goroutines of the client are left")
}
