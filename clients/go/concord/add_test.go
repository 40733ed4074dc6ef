//go:build unix

package concord_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

// openWithCommits returns a client whose commits never reach a member: respond handles them.
func openWithCommits(t *testing.T, respond func(*storepb.CommitRequest, *storepb.CommitResponse) error) *concord.Client {
	return openWith(t, concord.Config{DialOptions: []grpc.DialOption{grpc.WithChainUnaryInterceptor(func(
		ctx context.Context, method string, in, out any, to *grpc.ClientConn, send grpc.UnaryInvoker, more ...grpc.CallOption,
	) error {
		if commit, ok := in.(*storepb.CommitRequest); ok {
			return respond(commit, out.(*storepb.CommitResponse))
		}
		return send(ctx, method, in, out, to, more...)
	})}})
}

func TestAddRepeatsAFailedCommitWithNewKeys(t *testing.T) {
	keys := map[string]bool{}
	client := openWithCommits(t, func(commit *storepb.CommitRequest, _ *storepb.CommitResponse) error {
		keys[string(commit.IdempotencyKey)] = true
		return nil
	})
	_, err := client.Add(limited(t), "add/failed", 1)
	equal(t, "unavailable", errors.Is(err, concord.ErrUnavailable), true)
	equal(t, "commits", len(keys), 10)
}

func TestAddWithoutItsSumIsNotRepeated(t *testing.T) {
	client := openWithCommits(t, func(_ *storepb.CommitRequest, answer *storepb.CommitResponse) error {
		answer.Committed = true
		return nil
	})
	_, err := client.Add(limited(t), "add/copied", 1)
	equal(t, "unknown", errors.Is(err, concord.ErrOutcomeUnknown) && strings.Contains(err.Error(), "was applied"), true)
}

func TestAddSaysThatItNeedsConcordKV(t *testing.T) {
	client := openWithCommits(t, func(*storepb.CommitRequest, *storepb.CommitResponse) error {
		return status.Error(codes.Unimplemented, "unknown service concordkv.v1.Store")
	})
	_, err := client.Add(limited(t), "add/etcd", 1)
	equal(t, "explained", !errors.Is(err, concord.ErrOutcomeUnknown) && strings.Contains(err.Error(), "needs ConcordKV"), true)
}

func TestAddToALeasedKeyRunsAgainIfTheKeyIsDeleted(t *testing.T) {
	needKeyspaces(t)
	ctx := limited(t)
	must(t, open(t).CreateKeyspace(ctx, "leased-adds", concord.KeyspaceSettings{Shards: 2}))
	client, runs := openWith(t, concord.Config{Keyspace: "leased-adds"}), 0
	must(t, second(client.Put(ctx, "n", []byte("5"), concord.WithTTL(testTimeout))))
	must(t, client.Transact(ctx, func(tx *concord.Tx) error {
		err := errors.Join(tx.Add("n", 1), tx.Add("n", 1), tx.Add("a", 1), tx.Add("b", 1), tx.Add("c", 1))
		if runs++; runs == 1 {
			must(t, second(client.Delete(ctx, "n")))
		}
		return err
	}))
	sum, err := client.Add(ctx, "n", 0)
	must(t, err)
	equal(t, "sum", sum, 2)
}

func TestIgnoredFailureOfAnAddPreventsTheCommit(t *testing.T) {
	client, ctx := open(t), limited(t)
	must(t, second(client.Put(ctx, "add/long", []byte("00000000000000000001"))))
	err := client.Transact(ctx, func(tx *concord.Tx) error {
		_ = tx.Add("add/long", 1)
		return tx.Put("add/other", nil)
	})
	equal(t, "name", nameOf(err), "NOT_AN_INTEGER")

	needKeyspaces(t)
	err = client.TransactAcross(ctx, func(all *concord.Keyspaces) error {
		must(t, all.In("").Add("add/long", 1))
		_ = all.In("").Delete("add/long")
		return all.In("").Put("add/other", nil)
	})
	equal(t, "name after a later use", nameOf(err), "NOT_AN_INTEGER")
	equal(t, "not written", errors.Is(second(client.Get(ctx, "add/other")), concord.ErrKeyNotFound), true)
}
