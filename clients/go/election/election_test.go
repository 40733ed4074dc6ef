//go:build unix

package election_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/election"
	"concordkv.invalid/concordkv.git/clients/go/internal/testcluster"
)

var cluster *testcluster.Cluster

func TestMain(m *testing.M) { testcluster.Main(m, 1, &cluster) }

// testTimeout limits a test. It is long, since the machine may be busy.
const testTimeout = 3 * time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestElection(t *testing.T) {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	client, err := concord.Open(ctx, concord.Config{Endpoints: cluster.Endpoints(), RequestTimeout: testTimeout, DialTimeout: testTimeout})
	must(t, err)
	defer func() { must(t, client.Close()) }()
	if _, err := election.Current(ctx, client, "chief"); !errors.Is(err, election.ErrNoLeader) {
		t.Fatalf("an empty election gave %v", err)
	}

	first, err := election.Campaign(ctx, client, "chief", []byte("a"), election.TTL(testcluster.LongTTL))
	must(t, err)
	second := make(chan *election.Leadership)
	go func() {
		l, err := election.Campaign(ctx, client, "chief", []byte("b"), election.TTL(testcluster.LongTTL))
		if err != nil {
			t.Error(err)
		}
		second <- l
	}()
	var seen []string
	for leader, err := range election.Observe(ctx, client, "chief") {
		must(t, err)
		seen = append(seen, string(leader.Value))
		switch string(leader.Value) {
		case "a":
			must(t, first.Proclaim(ctx, []byte("a2")))
		case "a2":
			must(t, first.Resign(ctx))
		}
		if string(leader.Value) == "b" {
			break
		}
	}
	if fmt.Sprint(seen) != "[a a2 b]" {
		t.Errorf("observed %v", seen)
	}
	l := <-second
	if l == nil || l.Token() <= first.Token() || first.Err() == nil || l.Err() != nil {
		t.Fatalf("the second leader is %+v", l)
	}
	if err := first.Proclaim(ctx, nil); !errors.Is(err, election.ErrNotLeader) {
		t.Errorf("the former leader proclaimed with %v", err)
	}
	current, err := election.Current(ctx, client, "chief")
	must(t, err)
	if string(current.Value) != "b" || current.Token != l.Token() {
		t.Errorf("the present leader is %+v", current)
	}
	must(t, l.Resign(ctx))
}
