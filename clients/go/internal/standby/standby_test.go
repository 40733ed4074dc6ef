//go:build unix

// These tests need the servers of clients/with-standby.sh.
package standby_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func open(ctx context.Context, t *testing.T) *concord.Client {
	client, err := concord.Open(ctx, concord.Config{
		Endpoints: strings.Split(os.Getenv("CONCORD_TEST_SITES"), ","), Keyspace: "wide",
		Username: "root", Password: "secret", RequestTimeout: time.Minute, DialTimeout: time.Minute,
	})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close()) })
	_, err = client.Put(ctx, "go/idle", nil)
	must(t, err)
	return client
}

func TestRequestsFollowThePrimary(t *testing.T) {
	outdated, err := strconv.Atoi(os.Getenv("CONCORD_TEST_OUTDATED"))
	if err != nil {
		t.Skip("there is no standby")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
	defer cancel()
	must(t, syscall.Kill(outdated, syscall.SIGSTOP)) // until the clients have seen its successor
	busy, idle := open(ctx, t), open(ctx, t)
	must(t, syscall.Kill(outdated, syscall.SIGCONT))
	lease, err := busy.Grant(ctx, time.Minute)
	must(t, err)
	watcher, err := busy.Watch(ctx, concord.Key("go/busy"))
	must(t, err)
	written, refusals := 0, ""
	for range 2 {
		switched := make(chan error, 1)
		go func() { switched <- exec.Command(os.Getenv("CONCORD_TEST_SWITCHOVER")).Run() }()
		for ; len(switched) == 0; time.Sleep(20 * time.Millisecond) {
			_, err = busy.Put(ctx, "go/busy", []byte(strconv.Itoa(written)), concord.WithLease(lease.ID()))
			must(t, err)
			written++
		}
		must(t, <-switched)
		must(t, idle.Transact(ctx, func(tx *concord.Tx) error { return tx.Put("go/idle", nil) }))
		if _, err = busy.Put(ctx, "number/1", []byte("text")); err == nil || errors.Is(err, concord.ErrOutcomeUnknown) {
			t.Fatalf("an invalid value gave %v", err)
		}
		refusals += err.Error()
	}
	if !strings.Contains(refusals, "validator numbers refuses") || !strings.Contains(refusals, "validator numbers failed") {
		t.Errorf("the refusals are %s", refusals)
	}
	for i := range written {
		event, err := watcher.Next(ctx)
		must(t, err)
		if string(event.KeyValue.Value) != strconv.Itoa(i) {
			t.Fatalf("event %d has the value %s", i, event.KeyValue.Value)
		}
	}
	must(t, lease.Err())
	must(t, lease.Revoke(ctx))
}
