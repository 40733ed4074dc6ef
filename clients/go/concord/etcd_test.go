//go:build unix

package concord_test

import (
	"strconv"
	"sync"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.etcd.io/etcd/client/v3/mirror"
	"go.uber.org/zap"

	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

// The packages of etcd's own client, which many programs use directly.

func openEtcdClient(t *testing.T) *clientv3.Client {
	t.Helper()
	client, err := clientv3.New(clientv3.Config{Endpoints: cluster.Endpoints(), Logger: zap.NewNop()})
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func TestEtcdMutexAndElection(t *testing.T) {
	client, ctx := openEtcdClient(t), limited(t)
	first, err := concurrency.NewSession(client, concurrency.WithTTL(int(testcluster.LongTTL.Seconds())))
	must(t, err)
	second, err := concurrency.NewSession(client, concurrency.WithTTL(int(testcluster.LongTTL.Seconds())))
	must(t, err)
	mutex, other := concurrency.NewMutex(first, "etcd/mutex"), concurrency.NewMutex(second, "etcd/mutex")
	must(t, mutex.Lock(ctx))
	equal(t, "second lock", other.TryLock(ctx), error(concurrency.ErrLocked))
	must(t, mutex.Unlock(ctx))
	must(t, other.Lock(ctx))

	election := concurrency.NewElection(first, "etcd/election")
	must(t, election.Campaign(ctx, "first"))
	leader, err := concurrency.NewElection(second, "etcd/election").Leader(ctx)
	must(t, err)
	equal(t, "leader", string(leader.Kvs[0].Value), "first")
	must(t, election.Resign(ctx))
	must(t, second.Close())
	must(t, first.Close())
}

func TestEtcdTransactionalMemory(t *testing.T) {
	const clients, rounds = 4, 10
	client := openEtcdClient(t)
	var all sync.WaitGroup
	for range clients {
		all.Add(1)
		go func() {
			defer all.Done()
			for range rounds {
				_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
					number, _ := strconv.Atoi(stm.Get("etcd/stm"))
					stm.Put("etcd/stm", strconv.Itoa(number+1))
					return nil
				}, concurrency.WithIsolation(concurrency.SerializableSnapshot))
				if err != nil {
					t.Error(err)
				}
			}
		}()
	}
	all.Wait()
	answer, err := client.Get(limited(t), "etcd/stm")
	must(t, err)
	equal(t, "sum", string(answer.Kvs[0].Value), strconv.Itoa(clients*rounds))
}

func TestEtcdMirror(t *testing.T) {
	client, ctx := openEtcdClient(t), limited(t)
	before, err := client.Put(ctx, "etcd/mirror/a", "1")
	must(t, err)
	syncer := mirror.NewSyncer(client, "etcd/mirror/", before.Header.Revision)
	pages, failed := syncer.SyncBase(ctx)
	copied := 0
	for page := range pages {
		copied += len(page.Kvs)
	}
	must(t, <-failed)
	equal(t, "copied keys", copied, 1)
	updates := syncer.SyncUpdates(ctx)
	_, err = client.Put(ctx, "etcd/mirror/b", "2")
	must(t, err)
	update := <-updates
	must(t, update.Err())
	equal(t, "update", string(update.Events[0].Kv.Key), "etcd/mirror/b")
}
