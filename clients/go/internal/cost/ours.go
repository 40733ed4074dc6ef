package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

func ours(ctx context.Context, url, keyspace string) (loads, error) {
	if keyspace == "default" {
		keyspace = ""
	}
	client, err := concord.Open(ctx, concord.Config{Endpoints: []string{url}, Keyspace: keyspace})
	transact := func(prefix string, size int, change func(tx *concord.Tx, key string) error) error {
		return client.Transact(ctx, func(tx *concord.Tx) (err error) {
			for n := 0; n < size && err == nil; n++ {
				err = change(tx, fmt.Sprint(prefix, n))
			}
			return err
		})
	}
	return loads{
		close: client.Close,
		watch: func(ctx context.Context, key string) (reader, error) {
			watcher, err := client.Watch(ctx, concord.Key(key))
			return func() (int, error) { _, err := watcher.Next(ctx); return 1, err }, err
		},
		steps: map[string]step{
			"put": func(_, size int) error {
				return failure(client.Put(ctx, fmt.Sprint("value/", size), make([]byte, size)))
			},
			"get": func(_, size int) error { return failure(client.Get(ctx, fmt.Sprint("value/", size))) },
			"scan": func(_, size int) error {
				for _, err := range client.Scan(ctx, concord.Prefix(fmt.Sprintf("scan/%d/", size))) {
					if err != nil {
						return err
					}
				}
				return nil
			},
			"delete": func(number, _ int) error {
				return failure(client.DeleteRange(ctx, concord.Prefix(fmt.Sprintf("delete/%d/", number))))
			},
			"txn": func(_, size int) error {
				puts := make([]concord.Op, size)
				for n := range puts {
					puts[n] = concord.OpPut(fmt.Sprint("txn/{t}/", n), value)
				}
				return failure(client.Txn(ctx, concord.Txn{If: []concord.Condition{concord.Missing("txn/{t}/absent")}, Then: puts}))
			},
			"transaction": func(_, size int) error {
				return transact("account/", size, func(tx *concord.Tx, key string) error {
					if _, err := tx.Get(key); err != nil && !errors.Is(err, concord.ErrKeyNotFound) {
						return err
					}
					return tx.Put(key, value)
				})
			},
			"add": func(_, size int) error {
				if size == 1 {
					return failure(client.Add(ctx, "counter/0", 1))
				}
				return transact("counter/", size, func(tx *concord.Tx, key string) error { return tx.Add(key, 1) })
			},
			"lease": func(_, size int) error {
				lease, err := client.Grant(ctx, time.Minute)
				for n := 0; n < size && err == nil; n++ {
					_, err = client.Put(ctx, fmt.Sprint("leased/", n), value, concord.WithLease(lease.ID()))
				}
				if err != nil {
					return err
				}
				return lease.Revoke(ctx)
			},
			"lock": func(_, _ int) error {
				held, err := lock.Acquire(ctx, client, "lock/{t}")
				if err != nil {
					return err
				}
				return held.Release(ctx)
			},
		},
	}, err
}
