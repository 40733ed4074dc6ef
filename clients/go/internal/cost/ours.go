package main

import (
	"context"
	"fmt"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

func ours(ctx context.Context, url, keyspace string) (loads, error) {
	if keyspace == "default" {
		keyspace = ""
	}
	client, err := concord.Open(ctx, concord.Config{Endpoints: []string{url}, Keyspace: keyspace})
	return loads{
		close: client.Close,
		watch: func(ctx context.Context, key string) (reader, error) {
			watcher, err := client.Watch(ctx, concord.Key(key))
			return func() (int, error) { _, err := watcher.Next(ctx); return 1, err }, err
		},
		steps: map[string]step{
			"put": func(_, size int) error { return failure(client.Put(ctx, fmt.Sprint("value/", size), make([]byte, size))) },
			"get": func(_, size int) error { return failure(client.Get(ctx, fmt.Sprint("value/", size))) },
		},
	}, err
}
