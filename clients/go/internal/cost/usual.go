package main

import (
	"context"
	"fmt"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

func usual(ctx context.Context, url, _ string) (loads, error) {
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{url}})
	text := string(value)
	return loads{
		close: client.Close,
		watch: func(ctx context.Context, key string) (reader, error) {
			responses := client.Watch(ctx, key, clientv3.WithCreatedNotify())
			read := func() (int, error) { response := <-responses; return len(response.Events), response.Err() }
			_, err := read()
			return read, err
		},
		steps: map[string]step{
			"put": func(_, size int) error {
				return failure(client.Put(ctx, fmt.Sprint("value/", size), strings.Repeat("v", size)))
			},
			"get": func(_, size int) error { return failure(client.Get(ctx, fmt.Sprint("value/", size))) },
			"scan": func(_, size int) error {
				return failure(client.Get(ctx, fmt.Sprintf("scan/%d/", size), clientv3.WithPrefix()))
			},
			"delete": func(number, _ int) error {
				return failure(client.Delete(ctx, fmt.Sprintf("delete/%d/", number), clientv3.WithPrefix()))
			},
			"txn": func(_, size int) error {
				puts := make([]clientv3.Op, size)
				for n := range puts {
					puts[n] = clientv3.OpPut(fmt.Sprint("txn/{t}/", n), text)
				}
				missing := clientv3.Compare(clientv3.Version("txn/{t}/absent"), "=", 0)
				return failure(client.Txn(ctx).If(missing).Then(puts...).Commit())
			},
			"transaction": func(_, size int) error {
				return failure(concurrency.NewSTM(client, func(tx concurrency.STM) error {
					for n := range size {
						tx.Get(fmt.Sprint("account/", n))
						tx.Put(fmt.Sprint("account/", n), text)
					}
					return nil
				}))
			},
			"lease": func(_, size int) error {
				lease, err := client.Grant(ctx, 60)
				for n := 0; n < size && err == nil; n++ {
					_, err = client.Put(ctx, fmt.Sprint("leased/", n), text, clientv3.WithLease(lease.ID))
				}
				if err != nil {
					return err
				}
				return failure(client.Revoke(ctx, lease.ID))
			},
			"lock": func(_, _ int) error {
				session, err := concurrency.NewSession(client)
				if err != nil {
					return err
				}
				if err := concurrency.NewMutex(session, "lock/{t}").Lock(ctx); err != nil {
					return err
				}
				return session.Close()
			},
		},
	}, err
}
