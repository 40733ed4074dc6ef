//go:build unix

package concord_test

import (
	"context"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

var cluster *testcluster.Cluster

func TestMain(m *testing.M) { testcluster.Main(m, 3, &cluster) }

// testTimeout limits single requests of tests. It is long, since the machine may be busy.
const testTimeout = 3 * time.Minute

// open returns a client of the given endpoints, or of the whole cluster.
func open(t *testing.T, endpoints ...string) *concord.Client {
	t.Helper()
	if len(endpoints) == 0 {
		endpoints = cluster.Endpoints()
	}
	client, err := concord.Open(limited(t), concord.Config{Endpoints: endpoints, RequestTimeout: testTimeout, DialTimeout: testTimeout})
	must(t, err)
	t.Cleanup(func() { must(t, client.Close()) })
	return client
}

func limited(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	return ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s: got %v, want %v", what, got, want)
	}
}
