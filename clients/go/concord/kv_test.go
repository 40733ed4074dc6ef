//go:build unix

package concord_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"

	"concordkv.invalid/concordkv.git/clients/go/concord"
)

// openOneMember returns a client whose serializable reads are as new as its last linearizable read.
func openOneMember(t *testing.T) *concord.Client {
	t.Helper()
	return open(t, cluster.Nodes[0].Endpoint)
}

func TestForwardedMetadataGivesNoWriteItsIdempotencyKey(t *testing.T) {
	client := openOneMember(t)
	ctx := metadata.AppendToOutgoingContext(limited(t), "idempotency-key", "of-another-request")
	for _, value := range []string{"1", "2"} {
		_, err := client.Put(ctx, "kv/forwarded", []byte(value))
		must(t, err)
	}
	kv, err := client.Get(ctx, "kv/forwarded")
	must(t, err)
	equal(t, "version", kv.Version, 2)
}

func TestPutGetAndDelete(t *testing.T) {
	client, ctx := openOneMember(t), limited(t)
	first, err := client.Put(ctx, "kv/a", []byte("1"))
	must(t, err)
	var before concord.KeyValue
	second, err := client.Put(ctx, "kv/a", []byte("2"), concord.Previous(&before))
	must(t, err)
	equal(t, "former value", string(before.Value), "1")

	kv, err := client.Get(ctx, "kv/a")
	must(t, err)
	equal(t, "value", string(kv.Value), "2")
	equal(t, "creation", kv.CreateRevision, first)
	equal(t, "last change", kv.ModRevision, second)
	equal(t, "version", kv.Version, 2)
	kv, err = client.Get(ctx, "kv/a", concord.AtRevision(first), concord.Serializable())
	must(t, err)
	equal(t, "earlier value", string(kv.Value), "1")

	existed, err := client.Delete(ctx, "kv/a")
	must(t, err)
	equal(t, "existed", existed, true)
	existed, err = client.Delete(ctx, "kv/a")
	must(t, err)
	equal(t, "existed again", existed, false)
	_, err = client.Get(ctx, "kv/a")
	if !errors.Is(err, concord.ErrKeyNotFound) || errors.Is(err, concord.ErrOutcomeUnknown) {
		t.Fatalf("a missing key gave %v", err)
	}
}

func TestScanReadsPagesOfOneRevision(t *testing.T) {
	client, ctx := openOneMember(t), limited(t)
	var want []string
	for i := range 25 {
		key := fmt.Sprintf("scan/%02d", i)
		_, err := client.Put(ctx, key, []byte(key))
		must(t, err)
		want = append(want, key)
	}
	scan := func(keys concord.KeyRange, options ...concord.ScanOption) string {
		var found []string
		for kv, err := range client.Scan(ctx, keys, options...) {
			must(t, err)
			if len(found) == 0 { // a change during the scan must not show
				_, err := client.Put(ctx, "scan/99", nil)
				must(t, err)
				defer func() { _, err := client.Delete(ctx, "scan/99"); must(t, err) }()
			}
			found = append(found, kv.Key)
		}
		return strings.Join(found, " ")
	}
	all := strings.Join(want, " ")
	equal(t, "all", scan(concord.Prefix("scan/")), all)
	equal(t, "in pages", scan(concord.Prefix("scan/"), concord.PageSize(4)), all)
	equal(t, "limited", scan(concord.Prefix("scan/"), concord.PageSize(4), concord.Limit(6)), strings.Join(want[:6], " "))
	equal(t, "backwards", scan(concord.Between("scan/03", "scan/06"), concord.PageSize(2), concord.Descending()), "scan/05 scan/04 scan/03")
	equal(t, "by creation", scan(concord.Between("scan/20", "scan/99"), concord.ByCreation(), concord.Limit(2)), "scan/20 scan/21")
	equal(t, "nothing", scan(concord.Between("scan/06", "scan/03")), "")

	count, err := client.Count(ctx, concord.Prefix("scan/"))
	must(t, err)
	equal(t, "count", count, 25)
	equal(t, "in exact pages", scan(concord.Prefix("scan/"), concord.PageSize(5), concord.Serializable()), all)
	deleted, err := client.DeleteRange(ctx, concord.Prefix("scan/"))
	must(t, err)
	equal(t, "deleted", deleted, 25)
}

func TestKeyRanges(t *testing.T) {
	for _, each := range []struct {
		keys    concord.KeyRange
		text    string
		in, out string
	}{
		{concord.Key("a"), `"a"`, "a", "a\x00"},
		{concord.Prefix("a"), `keys with the prefix "a"`, "ab", "b"},
		{concord.Prefix("a\xff"), `keys with the prefix "a\xff"`, "a\xff1", "b"},
		{concord.Prefix(""), "all keys", "\x00", ""},
		{concord.From("b"), `keys from "b"`, "\xff", "a"},
		{concord.Between("a", "c"), `keys from "a" to "c"`, "b", "c"},
		{concord.Between("", "c"), `keys from "\x00" to "c"`, "\x00", "c"},
	} {
		equal(t, "text", each.keys.String(), each.text)
		equal(t, each.text+" contains", each.keys.Contains(each.in), true)
		equal(t, each.text+" does not contain", each.keys.Contains(each.out), false)
	}
	for _, empty := range []concord.KeyRange{concord.Between("b", "a"), concord.Between("a", "a"), concord.Between("", "")} {
		equal(t, empty.String(), empty.Contains("a") || empty.Contains("\x00") || empty.Contains("b"), false)
	}
}

func TestTxnAndBatch(t *testing.T) {
	client, ctx := open(t), limited(t)
	create := concord.Txn{
		If:   []concord.Condition{concord.Missing("txn/a")},
		Then: []concord.Op{concord.OpPut("txn/a", []byte("new")), concord.OpGet("txn/a")},
		Else: []concord.Op{concord.OpGet("txn/a")},
	}
	result, err := client.Txn(ctx, create)
	must(t, err)
	equal(t, "created", result.Succeeded, true)
	equal(t, "read", result.Results[1].KeyValues[0].ModRevision, result.Revision)
	result, err = client.Txn(ctx, create)
	must(t, err)
	equal(t, "created again", result.Succeeded, false)
	equal(t, "value", string(result.Results[0].KeyValues[0].Value), "new")

	result, err = client.Batch(ctx,
		concord.OpPut("txn/b", nil), concord.OpPut("txn/c", nil), concord.OpDelete(concord.Key("txn/a")))
	must(t, err)
	equal(t, "deleted", result.Results[2].Deleted, 1)
	b, err := client.Get(ctx, "txn/b")
	must(t, err)
	equal(t, "revision", b.ModRevision, result.Revision)

	for name, condition := range map[string]concord.Condition{
		"missing": concord.Missing("txn/a"), "exists": concord.Exists("txn/b"), "value": concord.ValueIs("txn/b", nil),
		"version": concord.VersionIs("txn/b", 1), "mod": concord.ModRevisionIs("txn/b", b.ModRevision),
		"create": concord.CreateRevisionIs("txn/b", b.CreateRevision),
		"range":  concord.NoneChangedAfter(concord.Prefix("txn/"), b.ModRevision),
	} {
		result, err := client.Txn(ctx, concord.Txn{If: []concord.Condition{condition}})
		must(t, err)
		equal(t, name, result.Succeeded, true)
	}
	_, err = client.Batch(ctx, concord.OpPut("txn/b", nil), concord.OpPut("txn/b", nil))
	if !errors.Is(err, rpctypes.ErrDuplicateKey) || errors.Is(err, concord.ErrOutcomeUnknown) {
		t.Fatalf("two puts of a key gave %v", err)
	}
}

func TestErrorsNameEndpointCauseAndNextStep(t *testing.T) {
	client, ctx := open(t, cluster.Nodes[0].Endpoint), limited(t)
	_, err := client.Put(ctx, "large", make([]byte, 1_600_000))
	var e *concord.Error
	if !errors.As(err, &e) || !errors.Is(err, rpctypes.ErrRequestTooLarge) {
		t.Fatalf("a large value gave %v", err)
	}
	equal(t, "endpoint", e.Endpoint, cluster.Nodes[0].Endpoint)
	equal(t, "may have applied", e.MayHaveApplied, false)
	if e.Next == "" || !strings.Contains(err.Error(), e.Next) {
		t.Fatalf("the next step is missing: %v", err)
	}

	for name, failure := range map[string]error{
		"get":    func() error { _, err := client.Get(ctx, ""); return err }(),
		"put":    func() error { _, err := client.Put(ctx, "", nil); return err }(),
		"delete": func() error { _, err := client.Delete(ctx, ""); return err }(),
		"watch":  func() error { _, err := client.Watch(ctx, concord.Key("")); return err }(),
	} {
		if !errors.Is(failure, rpctypes.ErrEmptyKey) {
			t.Errorf("%s of an empty key gave %v", name, failure)
		}
	}

	_, err = client.DeleteRange(ctx, concord.Prefix(""))
	_, other := client.Batch(ctx, concord.OpDelete(concord.Prefix("")))
	if err == nil || other == nil {
		t.Fatalf("deletions with an empty prefix gave %v and %v", err, other)
	}
	if _, err = client.Put(ctx, "kv/never", nil, concord.KeepLease()); !errors.Is(err, concord.ErrKeyNotFound) {
		t.Fatalf("keeping the lease of a missing key gave %v", err)
	}

	ended, cancel := context.WithCancel(ctx)
	cancel()
	_, err = client.Put(ended, "kv/never", nil)
	if !errors.Is(err, context.Canceled) || errors.Is(err, concord.ErrOutcomeUnknown) {
		t.Fatalf("an ended context gave %v", err)
	}
}

func TestConfigIsChecked(t *testing.T) {
	for _, cfg := range []concord.Config{
		{},
		{Endpoints: []string{""}},
		{Endpoints: []string{"localhost"}},
		{Endpoints: []string{"ftp://127.0.0.1:1"}},
		{Endpoints: []string{"http://127.0.0.1:1/path"}},
		{Endpoints: []string{"127.0.0.1:1", "127.0.0.1:1"}},
		{Endpoints: []string{"127.0.0.1:1"}, Username: "root"},
		{Endpoints: []string{"127.0.0.1:1"}, RequestTimeout: -1},
		{Endpoints: []string{"127.0.0.1:1"}, Connections: 65},
		{Endpoints: []string{"127.0.0.1:1"}, FollowMembers: -1},
	} {
		client, err := concord.Open(limited(t), cfg)
		if err == nil {
			_ = client.Close()
			t.Errorf("%+v was accepted", cfg)
		} else if !strings.HasPrefix(err.Error(), "concord: ") {
			t.Errorf("%+v gave %v", cfg, err)
		}
	}
}
