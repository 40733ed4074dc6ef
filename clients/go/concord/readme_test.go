//go:build unix

package concord_test

import (
	"context"
	"errors"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

// The first program in the README runs as it stands.
func TestProgramOfTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	must(t, err)
	_, rest, _ := strings.Cut(string(readme), "```go\n")
	program, _, found := strings.Cut(rest, "```")
	if !found {
		t.Fatal("the README has no program")
	}
	path := filepath.Join(t.TempDir(), "main.go")
	must(t, os.WriteFile(path, []byte(program), 0o600))
	ctx := limited(t)
	for {
		output, err := exec.CommandContext(ctx, "go", "run", path).CombinedOutput()
		if err != nil && ctx.Err() == nil && strings.Contains(string(output), context.DeadlineExceeded.Error()) {
			continue // its requests have the default limits, which are short for a busy machine
		}
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		equal(t, "output", string(output), "hello\n")
		return
	}
}

// The other examples in the README are parts of this file, which runs them.
func TestExamplesOfTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../README.md")
	must(t, err)
	tests, err := os.ReadFile("readme_test.go")
	must(t, err)
	words := func(code string) string { return strings.Join(strings.Fields(code), " ") }
	examples := strings.Split(string(readme), "```go\n")[2:]
	equal(t, "number of examples", len(examples), 13)
	for _, example := range examples {
		code, _, _ := strings.Cut(example, "```")
		code = strings.ReplaceAll(code, `[]string{"https://10.0.0.1:2379"}`, "endpoints")
		if !strings.Contains(words(string(tests)), words(code)) {
			t.Errorf("this example is not tested:\n%s", code)
		}
	}
}

// openSecure is called in a directory with the files of the example.
func openSecure(ctx context.Context, endpoints []string, password string) (*concord.Client, error) {
	tls, err := concord.LoadTLS("ca.pem", "client.pem", "client.key")
	if err != nil {
		log.Fatal(err)
	}
	client, err := concord.Open(ctx, concord.Config{
		Endpoints: endpoints,
		TLS:       tls,
		Username:  "app",
		Password:  password,
	})
	return client, err
}

func ship(ctx context.Context, client *concord.Client) error {
	err := client.TransactAcross(ctx, func(tx *concord.Keyspaces) error {
		order, err := tx.In("orders").Get("open/17")
		if err != nil {
			return err
		}
		return errors.Join(tx.In("orders").Delete("open/17"), tx.In("shipping").Put("parcel/17", order.Value))
	})
	return err
}

func TestErrorsOfTheReadme(t *testing.T) {
	client, ctx, value := open(t), limited(t), []byte("1")
	_, err := client.Put(ctx, "stock", value)
	switch {
	case errors.Is(err, concord.ErrOutcomeUnknown): // the write may have been applied: repeat it with Error.IdempotencyKey
	case errors.Is(err, concord.ErrUnavailable): // no member could be asked: nothing has changed
	case errors.Is(err, rpctypes.ErrPermissionDenied): // the errors of etcd's client match, too
	}
	must(t, err)
}

func TestIdempotencyKeyOfTheReadme(t *testing.T) {
	needKeyspaces(t)
	client, ctx := open(t), limited(t)
	// A new cluster stores keys a moment after it is ready.
	for nameOf(second(client.Delete(ctx, "unused", concord.WithIdempotencyKey("probe")))) == "UPGRADE_NOT_FINALIZED" {
		time.Sleep(10 * time.Millisecond)
	}
	for range 2 {
		sold, err := client.Add(ctx, "sold", 1, concord.WithIdempotencyKey("order-17")) // a repetition returns the same sum
		must(t, err)
		equal(t, "sold", sold, 1)
	}
}

func TestTimeToLiveOfTheReadme(t *testing.T) {
	client, ctx := open(t), limited(t)
	_, err := client.Put(ctx, "sessions/ann", []byte("open"), concord.WithTTL(10*time.Minute))
	must(t, err)
	kv, err := client.Get(ctx, "sessions/ann")
	must(t, err)
	equal(t, "a lease", kv.Lease != 0, true)
}

func TestAddOfTheReadme(t *testing.T) {
	needKeyspaces(t)
	client, ctx := open(t), limited(t)
	must(t, second(client.Put(ctx, "tickets", []byte("1"))))
	left, err := client.Add(ctx, "tickets", -1, concord.Min(0))
	must(t, err)
	equal(t, "left", left, 0)
	calls, err := client.Add(ctx, "calls/ann", 1, concord.Max(100), concord.WithTTL(time.Minute))
	must(t, err)
	equal(t, "calls", calls, 1)
}

func TestFollowingOfTheReadme(t *testing.T) {
	ctx, endpoints := limited(t), cluster.Endpoints()[:1]
	client, err := concord.Open(ctx, concord.Config{Endpoints: endpoints, FollowMembers: time.Minute, Proxy: "none"})
	must(t, err)
	defer func() { must(t, client.Close()) }()
	equal(t, "members", client.MemberCount(), 3)
}

func followConfig(ctx context.Context, client *concord.Client, apply func([]concord.KeyValue)) error {
	config, err := client.LocalCopy(ctx, concord.Prefix("settings/"))
	if err != nil {
		return err
	}
	defer config.Close()
	for {
		changed := config.Changed() // first, so that no change is missed
		if err := config.Stale(); errors.Is(err, concord.ErrClosed) {
			return err
		}
		apply(config.Pairs())
		<-changed
	}
}

func TestLocalCopyOfTheReadme(t *testing.T) {
	client, ctx := open(t), limited(t)
	err := followConfig(ctx, client, func(pairs []concord.KeyValue) {
		if len(pairs) == 0 {
			must(t, second(client.Put(ctx, "settings/color", []byte("blue"))))
			return
		}
		equal(t, "value", string(pairs[0].Value), "blue")
		must(t, client.Close())
	})
	equal(t, "closed", errors.Is(err, concord.ErrClosed), true)
}

func followCarts(ctx context.Context, client *concord.Client, stored string, handle func(concord.Event, string) error) error {
	start, err := client.SnapshotAt(concord.Prefix("cart/"), stored)
	if err != nil {
		return err
	}
	watcher, err := start.Watch(ctx)
	if err != nil {
		return err
	}
	defer watcher.Close()
	for event, err := range watcher.Events() {
		if err != nil {
			return err
		}
		if err := handle(event, watcher.Cursor()); err != nil { // store the cursor together with the result
			return err
		}
	}
	return nil
}

func emptyCarts(ctx context.Context, client *concord.Client, held *lock.Lock) error {
	err := client.Transact(ctx, func(tx *concord.Tx) error {
		return errors.Join(tx.Guard(held), tx.Put("cart/{ann}/1", nil), tx.Put("cart/{bob}/1", nil))
	})
	return err
}

func TestShardedKeyspaceOfTheReadme(t *testing.T) {
	needKeyspaces(t)
	client, ctx := open(t), limited(t)
	err := client.CreateKeyspace(ctx, "carts", concord.KeyspaceSettings{Shards: 4, Partitioning: concord.ByTag, Replicas: 3})
	must(t, err)
	client = openWith(t, concord.Config{Keyspace: "carts"})
	equal(t, "second creation", nameOf(client.CreateKeyspace(ctx, "carts", concord.KeyspaceSettings{})), "KEYSPACE_EXISTS")
	snapshot, err := client.Snapshot(ctx, concord.Prefix("cart/"))
	must(t, err)
	pairs := []concord.Pair{{Key: "cart/{ann}/1", Value: []byte("tea")}, {Key: "cart/{bob}/1", Value: []byte("rice")}}
	if results, err := client.PutMany(ctx, pairs); err != nil {
		log.Println(err, results) // each result has a revision or an error
	}
	items, err := client.GetMany(ctx, "cart/{bob}/1", "cart/{cat}/1") // the second one is nil
	must(t, err)
	equal(t, "items", string(items[0].Value) == "rice" && items[1] == nil, true)

	stored, seen, crash := snapshot.Cursor(), map[string]bool{}, errors.New("the consumer ends")
	for range pairs {
		err := followCarts(ctx, client, stored, func(event concord.Event, cursor string) error {
			stored, seen[event.KeyValue.Key] = cursor, true
			return crash
		})
		equal(t, "end", err, crash)
	}
	equal(t, "different events", len(seen), len(pairs))

	held, err := lock.Acquire(ctx, client, "{carts}", lock.TTL(testcluster.LongTTL))
	must(t, err)
	must(t, emptyCarts(ctx, client, held))
	must(t, held.Release(ctx))
	equal(t, "lost", errors.Is(emptyCarts(ctx, client, held), concord.ErrLeaseLost), true)
}
