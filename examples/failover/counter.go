// Counter increments a key under a lock until the key "stop" exists.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strconv"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

func main() {
	ctx := context.Background()
	client, err := concord.Open(ctx, concord.Config{Endpoints: os.Args[1:]})
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	watcher, err := client.Watch(ctx, concord.Key("counter"))
	if err != nil {
		log.Fatal(err)
	}
	defer watcher.Close()

	for {
		if _, err := client.Get(ctx, "stop"); err == nil {
			return
		}
		next, err := increment(ctx, client)
		if err != nil {
			log.Print("the round is repeated: ", err)
			continue
		}
		for reported := ""; reported != next; {
			event, err := watcher.Next(ctx)
			if err != nil {
				log.Fatal(err)
			}
			reported = string(event.KeyValue.Value)
		}
		fmt.Println(next)
	}
}

// increment writes the next number and returns it.
func increment(ctx context.Context, client *concord.Client) (next string, err error) {
	held, err := lock.Acquire(ctx, client, "locks/counter")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, held.Release(ctx)) }()

	last := 0
	pair, err := client.Get(ctx, "counter")
	if err == nil {
		last, err = strconv.Atoi(string(pair.Value))
	}
	if err != nil && !errors.Is(err, concord.ErrKeyNotFound) {
		return "", err
	}
	next = strconv.Itoa(last + 1)
	result, err := client.Txn(ctx, concord.Txn{
		If:   []concord.Condition{held.Held()},
		Then: []concord.Op{concord.OpPut("counter", []byte(next))},
	})
	if err == nil && !result.Succeeded {
		err = errors.New("another program has the lock")
	}
	return next, err
}
