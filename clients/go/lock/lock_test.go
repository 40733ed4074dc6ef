//go:build unix

package lock_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

var cluster *testcluster.Cluster

func TestMain(m *testing.M) { testcluster.Main(m, 3, &cluster) }

// testTimeout limits a test. It is long, since the machine may be busy.
const testTimeout = 3 * time.Minute

func open(t *testing.T) (context.Context, *concord.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	client, err := concord.Open(ctx, concord.Config{Endpoints: cluster.Endpoints(), RequestTimeout: testTimeout, DialTimeout: testTimeout})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close()) })
	return ctx, client
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Several clients hold the lock one after the other, also while the leader of the cluster is killed. Their tokens grow.
func TestOneHolderAtATime(t *testing.T) {
	ctx, client := open(t)
	const clients, turns = 4, 5
	var (
		group   sync.WaitGroup
		holding sync.Mutex
		last    int64
	)
	for range clients {
		group.Add(1)
		go func() {
			defer group.Done()
			for turn := range turns {
				l, err := lock.Acquire(ctx, client, "shared", lock.TTL(testcluster.LongTTL))
				if err != nil {
					t.Error(err)
					return
				}
				if !holding.TryLock() {
					t.Error("two clients have the lock")
					return
				}
				if l.Token() <= last {
					t.Errorf("token %d follows %d", l.Token(), last)
				}
				last = l.Token()
				if turn == 2 && last%2 == 0 {
					killLeader(t)
				}
				holding.Unlock()
				if err := l.Release(ctx); err != nil {
					t.Error(err)
				}
			}
		}()
	}
	group.Wait()
}

func killLeader(t *testing.T) {
	leader, err := cluster.Leader()
	if err == nil {
		leader.Kill()
		err = leader.Start()
	}
	if err != nil {
		t.Error(err)
	}
}

func TestTryAndHeld(t *testing.T) {
	ctx, client := open(t)
	first, err := lock.Acquire(ctx, client, "try", lock.TTL(testcluster.LongTTL))
	must(t, err)
	if _, err := lock.Try(ctx, client, "try"); !errors.Is(err, lock.ErrHeld) {
		t.Fatalf("a held lock gave %v", err)
	}
	waiting, cancel := context.WithTimeout(ctx, 300*time.Millisecond)
	defer cancel()
	if _, err := lock.Acquire(waiting, client, "try"); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatalf("waiting in vain gave %v", err)
	}
	write := func(l *lock.Lock) bool {
		result, err := client.Txn(ctx, concord.Txn{
			If:   []concord.Condition{l.Held()},
			Then: []concord.Op{concord.OpPut("guarded", nil)},
		})
		must(t, err)
		return result.Succeeded
	}
	if !write(first) {
		t.Error("the holder could not write")
	}
	work, stop := first.Context(ctx)
	defer stop()
	ended, end := context.WithCancel(ctx)
	end()
	must(t, first.Release(ended))
	<-work.Done()
	second, err := lock.Try(ctx, client, "try", lock.TTL(testcluster.LongTTL))
	must(t, err)
	if write(first) || !write(second) {
		t.Error("the condition does not tell the holder")
	}
	if second.Token() <= first.Token() || first.Err() == nil || second.Err() != nil {
		t.Errorf("tokens %d and %d, ends %v and %v", first.Token(), second.Token(), first.Err(), second.Err())
	}
	must(t, second.Release(ctx))
}

// Locks of etcd's client and of this package exclude each other.
func TestLocksOfEtcdsClient(t *testing.T) {
	ctx, client := open(t)
	etcd, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints(), Logger: zap.NewNop()})
	must(t, err)
	defer func() { _ = etcd.Close() }()
	session, err := concurrency.NewSession(etcd, concurrency.WithTTL(int(testcluster.LongTTL.Seconds())))
	must(t, err)
	defer func() { _ = session.Close() }()
	mutex := concurrency.NewMutex(session, "both")

	held, err := lock.Acquire(ctx, client, "both", lock.TTL(testcluster.LongTTL))
	must(t, err)
	if err := mutex.TryLock(ctx); !errors.Is(err, concurrency.ErrLocked) {
		t.Fatalf("etcd's client got %v", err)
	}
	must(t, held.Release(ctx))
	must(t, mutex.Lock(ctx))
	if _, err := lock.Try(ctx, client, "both"); !errors.Is(err, lock.ErrHeld) {
		t.Fatalf("this client got %v", err)
	}
	must(t, mutex.Unlock(ctx))
}
