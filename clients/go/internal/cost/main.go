// Command cost is the load program of bench/clients.py, which describes its input.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

// A reader waits for events, and returns their number.
type reader func() (int, error)

type calls struct {
	put, get func() error
	watch    func(ctx context.Context, key string) (reader, error)
}

func ours(ctx context.Context, endpoint string, value []byte) (calls, error) {
	client, err := concord.Open(ctx, concord.Config{Endpoints: []string{endpoint}})
	return calls{
		put: func() error { _, err := client.Put(ctx, "bench", value); return err },
		get: func() error { _, err := client.Get(ctx, "bench"); return err },
		watch: func(ctx context.Context, key string) (reader, error) {
			watcher, err := client.Watch(ctx, concord.Key(key))
			return func() (int, error) { _, err := watcher.Next(ctx); return 1, err }, err
		},
	}, err
}

func usual(ctx context.Context, endpoint string, value []byte) (calls, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}})
	text := string(value)
	return calls{
		put: func() error { _, err := client.Put(ctx, "bench", text); return err },
		get: func() error { _, err := client.Get(ctx, "bench"); return err },
		watch: func(ctx context.Context, key string) (reader, error) {
			responses := client.Watch(ctx, key, clientv3.WithCreatedNotify())
			read := func() (int, error) { response := <-responses; return len(response.Events), response.Err() }
			_, err := read()
			return read, err
		},
	}, err
}

func (c calls) readEvents(ctx context.Context, count int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	read, err := c.watch(ctx, "bench")
	fmt.Println("ready")
	for events := 0; count > 0 && err == nil; count -= events {
		events, err = read()
	}
	return err
}

func main() {
	ctx := context.Background()
	open := map[string]func(context.Context, string, []byte) (calls, error){"ours": ours, "usual": usual}[os.Args[1]]
	client, err := open(ctx, os.Args[2], make([]byte, 256))
	var idle []reader
	steps := map[string]func() error{"put": client.put, "get": client.get, "idle": func() error {
		read, err := client.watch(ctx, "idle/"+strconv.Itoa(len(idle)))
		idle = append(idle, read)
		return err
	}}
	for err == nil {
		var load string
		var count int
		if _, err = fmt.Scan(&load, &count); load == "watch" {
			err = client.readEvents(ctx, count)
		} else {
			for ; count > 0 && err == nil; count-- {
				err = steps[load]()
			}
		}
		if err == nil {
			fmt.Println("done")
		}
	}
	if !errors.Is(err, io.EOF) {
		log.Fatal(err)
	}
}
