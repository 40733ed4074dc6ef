//go:build unix

package concord_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func Example() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	client, err := concord.Open(ctx, concord.Config{
		Endpoints: strings.Split(os.Getenv("CONCORD_ENDPOINTS"), ","),
	})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()

	if _, err := client.Put(ctx, "greeting", []byte("hello")); err != nil {
		log.Fatal(err)
	}
	kv, err := client.Get(ctx, "greeting")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%s\n", kv.Value)
	// Output: hello
}

// connect opens a client for an example.
func connect() (context.Context, *concord.Client) {
	ctx := context.Background()
	client, err := concord.Open(ctx, concord.Config{
		Endpoints:      strings.Split(os.Getenv("CONCORD_ENDPOINTS"), ","),
		RequestTimeout: time.Minute,
	})
	if err != nil {
		log.Fatal(err)
	}
	return ctx, client
}

func ExampleClient_Scan() {
	ctx, client := connect()
	defer client.Close()
	_, err := client.Batch(ctx,
		concord.OpPut("fruit/apple", []byte("3")),
		concord.OpPut("fruit/pear", []byte("5")))
	if err != nil {
		log.Fatal(err)
	}
	for kv, err := range client.Scan(ctx, concord.Prefix("fruit/")) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s: %s\n", kv.Key, kv.Value)
	}
	// Output:
	// fruit/apple: 3
	// fruit/pear: 5
}

func ExampleClient_Txn() {
	ctx, client := connect()
	defer client.Close()
	claim := concord.Txn{
		If:   []concord.Condition{concord.Missing("name/alice")},
		Then: []concord.Op{concord.OpPut("name/alice", []byte("session 7"))},
		Else: []concord.Op{concord.OpGet("name/alice")},
	}
	for range 2 {
		result, err := client.Txn(ctx, claim)
		if err != nil {
			log.Fatal(err)
		}
		if result.Succeeded {
			fmt.Println("claimed")
		} else {
			fmt.Printf("taken by %s\n", result.Results[0].KeyValues[0].Value)
		}
	}
	// Output:
	// claimed
	// taken by session 7
}

func ExampleClient_Transact() {
	ctx, client := connect()
	defer client.Close()
	visits := 0
	for range 3 {
		err := client.Transact(ctx, func(tx *concord.Tx) error {
			visits = 0
			kv, err := tx.Get("visits")
			if err == nil {
				visits, err = strconv.Atoi(string(kv.Value))
			} else if errors.Is(err, concord.ErrKeyNotFound) {
				err = nil
			}
			if err != nil {
				return err
			}
			visits++
			return tx.Put("visits", []byte(strconv.Itoa(visits)))
		})
		if err != nil {
			log.Fatal(err)
		}
	}
	fmt.Println(visits)
	// Output: 3
}

// Read all keys once, and then follow their changes. None is missed in between.
// In a sharded keyspace, use the Scan and the Watch of a Snapshot instead.
func ExampleClient_Watch() {
	ctx, client := connect()
	defer client.Close()
	revision, err := client.Put(ctx, "config/colour", []byte("red"))
	if err != nil {
		log.Fatal(err)
	}
	for kv, err := range client.Scan(ctx, concord.Prefix("config/"), concord.AtRevision(revision)) {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s is %s\n", kv.Key, kv.Value)
	}
	if _, err := client.Put(ctx, "config/colour", []byte("blue")); err != nil {
		log.Fatal(err)
	}

	watcher, err := client.Watch(ctx, concord.Prefix("config/"), concord.FromRevision(revision+1))
	if err != nil {
		log.Fatal(err)
	}
	defer watcher.Close()
	for event, err := range watcher.Events() {
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s becomes %s\n", event.KeyValue.Key, event.KeyValue.Value)
		break
	}
	// Output:
	// config/colour is red
	// config/colour becomes blue
}

// The key exists as long as this program runs and reaches the cluster.
func ExampleClient_Grant() {
	ctx, client := connect()
	defer client.Close()
	lease, err := client.Grant(ctx, 10*time.Second)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := client.Put(ctx, "alive/worker-1", nil, concord.WithLease(lease.ID())); err != nil {
		log.Fatal(err)
	}
	if err := lease.Revoke(ctx); err != nil {
		log.Fatal(err)
	}
	_, err = client.Get(ctx, "alive/worker-1")
	fmt.Println(errors.Is(err, concord.ErrKeyNotFound))
	// Output: true
}
