//go:build unix

package concord_test

import (
	"errors"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

func TestLeaseEndsWithItsKeys(t *testing.T) {
	client, ctx := open(t), limited(t)
	lease, err := client.Grant(ctx, 100*time.Second)
	must(t, err)
	equal(t, "time", lease.TTL(), 100*time.Second)
	_, err = client.Put(ctx, "lease/a", nil, concord.WithLease(lease.ID()))
	must(t, err)
	_, err = client.Put(ctx, "lease/a", []byte("kept"), concord.KeepLease())
	must(t, err)
	kv, err := client.Get(ctx, "lease/a")
	must(t, err)
	equal(t, "lease of the key", kv.Lease, lease.ID())
	must(t, lease.Err())

	work, cancel := lease.Context(ctx)
	defer cancel()
	must(t, lease.Revoke(ctx))
	<-lease.Done()
	<-work.Done()
	if _, err := client.Get(ctx, "lease/a"); !errors.Is(err, concord.ErrKeyNotFound) {
		t.Fatalf("the key of a revoked lease gave %v", err)
	}
	must(t, lease.Revoke(ctx))
	if _, err := client.Grant(ctx, 0); err == nil {
		t.Fatal("a lease without time was granted")
	}
}

// A lease that cannot be renewed is reported while its keys still exist.
func TestLostLeaseIsReportedBeforeItEnds(t *testing.T) {
	t.Parallel()
	client, ctx := open(t), limited(t)
	testcluster.Patiently(t, 6*time.Second, func(ttl time.Duration) error {
		proxy, err := testcluster.NewProxy(cluster.Nodes[1].Endpoint)
		must(t, err)
		defer proxy.Close()
		cut := open(t, proxy.Endpoint)
		watcher, err := client.Watch(ctx, concord.Key("lease/lost"), concord.WithoutPuts())
		must(t, err)
		defer watcher.Close()
		lease, err := cut.Grant(ctx, ttl)
		must(t, err)
		if _, err = client.Put(ctx, "lease/lost", nil, concord.WithLease(lease.ID())); err != nil {
			return err
		}
		proxy.Interrupt()
		<-lease.Done()
		_, early := client.Get(ctx, "lease/lost")
		if !errors.Is(lease.Err(), concord.ErrLeaseLost) {
			t.Fatalf("the reason is %v", lease.Err())
		}
		_, err = watcher.Next(ctx) // the server ends the lease, too
		must(t, err)
		return early
	})
}

// A short lease outlives several times its duration, and that of a closed client ends.
func TestLeaseIsRenewed(t *testing.T) {
	t.Parallel()
	client, ctx := open(t), limited(t)
	testcluster.Patiently(t, 2*time.Second, func(ttl time.Duration) error {
		short, err := client.Grant(ctx, ttl)
		must(t, err)
		if _, err = client.Put(ctx, "lease/short", nil, concord.WithLease(short.ID())); err != nil {
			return err
		}
		abandoned := open(t)
		lost, err := abandoned.Grant(ctx, 2*short.TTL())
		must(t, err)
		if _, err = client.Put(ctx, "lease/abandoned", nil, concord.WithLease(lost.ID())); err != nil {
			return err
		}
		watcher, err := client.Watch(ctx, concord.Key("lease/abandoned"))
		must(t, err)
		defer watcher.Close()
		must(t, abandoned.Close())
		if !errors.Is(lost.Err(), concord.ErrClosed) {
			t.Fatalf("the lease of a closed client ended with %v", lost.Err())
		}
		_, err = watcher.Next(ctx) // the server has ended the longer lease
		must(t, err)
		_, err = client.Get(ctx, "lease/short")
		return errors.Join(err, short.Err(), short.Revoke(ctx))
	})
}

func TestRefusedPutWithATimeToLiveLeavesNoLease(t *testing.T) {
	client, ctx, ttl := open(t, cluster.Nodes[0].Endpoint), limited(t), concord.WithTTL(time.Hour)
	etcd, err := client.Etcd(ctx)
	must(t, err)
	for name, err := range map[string]error{
		"no key":      second(client.Put(ctx, "", nil, ttl)),
		"no time":     second(client.Put(ctx, "ttl", nil, concord.WithTTL(0))),
		"two leases":  second(client.Put(ctx, "ttl", nil, ttl, concord.KeepLease())),
		"batch":       second(client.Batch(ctx, concord.OpPut("ttl", nil, ttl))),
		"transaction": client.Transact(ctx, func(tx *concord.Tx) error { return tx.Put("ttl", nil, ttl) }),
	} {
		equal(t, name+" is refused", err != nil && !errors.Is(err, concord.ErrOutcomeUnknown), true)
	}
	list, err := etcd.Leases(ctx)
	must(t, err)
	for _, lease := range list.Leases {
		state, err := etcd.TimeToLive(ctx, lease.ID)
		must(t, err)
		equal(t, "the lease is left", state.GrantedTTL == 3600, false)
	}
}
