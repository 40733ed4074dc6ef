package concord

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"sort"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/buckets"
	"concordkv.invalid/concordkv.git/clients/go/internal/storepb"
)

const (
	minRoutePause = time.Second
	maxRoutePause = 10 * time.Second

	// unroutedRequests is the number of first requests that do not wait for routes, as those of a short command.
	unroutedRequests = 3

	// maxRouteWait limits the wait for the first routes.
	maxRouteWait = time.Second
)

// shardRoutes sends requests to the leaders of their shards, as docs/formats/routing.md describes.
//
// Routes are learned in the background, and only a burst of a new client waits for them. Any member serves a request
// without a route, and a shard rejects the keys of other shards without an effect. So a wrong route costs only a hop.
type shardRoutes struct {
	client *Client
	seed   uint64 // lets clients choose different replicas

	// loaded is closed at the end of the wait for the first routes.
	loaded        chan struct{}
	firstRequests atomic.Int64

	mu              sync.Mutex
	partitioning    *storepb.Partitioning
	shards          []*shard // in the order of their buckets
	stale, loading  bool
	pause           time.Duration
	loadAt, probeAt time.Time
}

type shard struct{ *storepb.Shard }

// needed tells whether requests have a choice of members and shards.
func (r *shardRoutes) needed() bool {
	c := r.client
	return c.sharded.Load() && c.cfg.Keyspace != "" && len(c.members()) > 1
}

// awaitFirstLoad waits for the first routes, unless the request is one of the first few. A burst would otherwise go
// to one member, which would forward most of it.
func (r *shardRoutes) awaitFirstLoad(ctx context.Context) {
	select {
	case <-r.loaded:
		return
	default:
	}
	if !r.needed() || r.firstRequests.Add(1) <= unroutedRequests {
		return
	}
	ctx, cancel := r.client.withDeadline(ctx)
	defer cancel()
	deadline, _ := ctx.Deadline()
	select {
	case <-r.loaded:
	case <-ctx.Done():
	case <-time.After(time.Until(deadline) / 2): // the request keeps the other half
	}
}

// loadFirst is load, and also ends the wait for the first routes.
func (r *shardRoutes) loadFirst() {
	c, end := r.client, sync.OnceFunc(func() { close(r.loaded) })
	defer end()
	defer time.AfterFunc(maxRouteWait, end).Stop()
	for _, m := range c.members() {
		m.check(c) // it connects meanwhile
	}
	r.load()
	// The waiting requests need fresh answers, or a slow check would divert them to other members.
	var checks []*probe
	for _, m := range c.members() {
		checks = append(checks, m.check(c))
	}
	for _, each := range checks {
		<-each.done
	}
}

// find returns the member at which an operation should start, or nil, and the shard to select there.
func (r *shardRoutes) find(op clientv3.Op, local bool) (*member, *shard) {
	if !r.needed() {
		return nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loadIfDue()
	touched := slices.Compact(r.shardsOf(op))
	if len(touched) != 1 || touched[0] == nil {
		return nil, nil
	}
	return r.memberOf(touched[0], local), touched[0]
}

// findForStore returns the member at which a request of Store should start, or nil. A read starts at the leader of
// its first key, and a commit at that of its last shard, which coordinates it.
func (r *shardRoutes) findForStore(ctx context.Context, message any) *member {
	if !r.needed() {
		return nil
	}
	var ranges []*storepb.KeyRange
	commit, isCommit := message.(*storepb.CommitRequest)
	if isCommit {
		ranges = commit.Ranges()
	} else if read, isRead := message.(*storepb.ReadRequest); isRead {
		ranges = read.Ranges[:1]
	}
	foreign := func(keys *storepb.KeyRange) bool {
		return keys.Keyspace != "" && keys.Keyspace != r.client.cfg.Keyspace
	}
	if len(ranges) == 0 || slices.ContainsFunc(ranges, foreign) {
		return nil
	}
	r.awaitFirstLoad(ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stale = true // the responses have no hints, so only periodic loads show new leaders and splits
	r.loadIfDue()
	var last *shard
	for _, keys := range ranges {
		s := r.shardOf(keys.Key, keys.RangeEnd)
		if s == nil && isCommit && r.partitioning != nil && len(r.shards) > 0 {
			s = r.shards[len(r.shards)-1] // the range spans all shards
		}
		if s == nil {
			return nil
		}
		if last == nil || bytes.Compare(s.From, last.From) > 0 {
			last = s
		}
	}
	return r.memberOf(last, false)
}

func (r *shardRoutes) loadIfDue() {
	if r.stale && !r.loading && time.Now().After(r.loadAt) {
		r.loading = true
		if r.loadAt.IsZero() {
			r.client.background(r.loadFirst)
		} else {
			r.client.background(r.load)
			r.probe()
		}
	}
}

// memberOf returns the leader of a shard, or else a replica, or nil.
func (r *shardRoutes) memberOf(s *shard, local bool) *member {
	if leader := r.usable(s.Leader); leader != nil && !local {
		return leader
	}
	var replicas []*member
	for _, id := range s.Placement {
		if m := r.usable(id); m != nil {
			replicas = append(replicas, m)
		} else {
			r.probe()
		}
	}
	if len(replicas) == 0 {
		r.stale = true
		return nil
	}
	return replicas[(r.seed+s.ID)%uint64(len(replicas))]
}

// send makes one attempt at the member of a route, and corrects the route by its result.
func (r *shardRoutes) send(
	ctx context.Context, etcd *clientv3.Client, m *member, s *shard, op clientv3.Op,
) (clientv3.OpResponse, error) {
	selected := metadata.AppendToOutgoingContext(ctx, "concord-shard", strconv.FormatUint(s.ID, 10), "concord-splits", "true")
	answer, err := etcd.Do(selected, op)
	t, code := ctx.Value(traceKey{}).(*trace), codeOf(named(ctx, err))
	r.mu.Lock()
	stale := code == codes.FailedPrecondition || code == codes.Unavailable
	if err == nil {
		stale = s.learn(m, headerOf(answer), t.leader.Load())
	}
	r.stale = r.stale || stale
	r.mu.Unlock()
	if code == codes.FailedPrecondition { // the shard has not executed the request
		t.reset()
		return etcd.Do(ctx, op)
	}
	return answer, err
}

// learn notes a response, and tells whether the shards must be read again.
func (s *shard) learn(m *member, header *pb.ResponseHeader, leader *uint64) bool {
	if leader != nil {
		s.Leader = cmp.Or(*leader, s.Leader)
	}
	return header.GetMemberId() != m.routeID.Load() || !slices.Contains(s.Placement, s.Leader)
}

// usable returns the member with an ID, or nil. Routes stay in the cluster of the preferred member, which
// follows a failover to a standby.
func (r *shardRoutes) usable(id uint64) *member {
	generation := r.client.preferred.Load().generation.Load()
	for _, m := range r.client.members() {
		if id != 0 && m.routeID.Load() == id && m.generation.Load() == generation {
			return m
		}
	}
	return nil
}

// shardsOf returns the shard of each range in an operation, or nil for a range without a single known one.
func (r *shardRoutes) shardsOf(op clientv3.Op) (found []*shard) {
	if !op.IsTxn() {
		return []*shard{r.shardOf(op.KeyBytes(), op.RangeBytes())}
	}
	conditions, then, otherwise := op.Txn()
	for _, each := range conditions {
		found = append(found, r.shardOf(each.KeyBytes(), each.GetCompare().GetRangeEnd()))
	}
	for _, each := range slices.Concat(then, otherwise) {
		found = append(found, r.shardsOf(each)...)
	}
	return found
}

func (r *shardRoutes) shardOf(key, end []byte) *shard {
	if r.partitioning == nil {
		return nil
	}
	bucket, common := buckets.Of(r.partitioning, key, end)
	bound := binary.BigEndian.AppendUint16(nil, bucket)
	next := sort.Search(len(r.shards), func(i int) bool { return bytes.Compare(r.shards[i].From, bound) > 0 })
	if !common || next == 0 {
		return nil
	}
	return r.shards[next-1]
}

// load reads the shards. The pause before the next read doubles while they stay the same.
func (r *shardRoutes) load() {
	keyspace, err := r.client.describeKeyspace(r.client.ctx)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pause = min(max(2*r.pause, minRoutePause), maxRoutePause)
	if err == nil {
		var shards []*shard
		for _, s := range keyspace.Shards {
			shards = append(shards, &shard{s})
		}
		slices.SortFunc(shards, func(a, b *shard) int { return bytes.Compare(a.From, b.From) })
		if !reflect.DeepEqual(shards, r.shards) {
			r.pause = minRoutePause
		}
		r.partitioning, r.shards, r.stale = keyspace.Partitioning, shards, false
	}
	r.loading, r.loadAt = false, time.Now().Add(r.pause)
}

// probe checks the members that routes cannot use, and the preferred one with which they are compared.
func (r *shardRoutes) probe() {
	c := r.client
	if time.Now().Before(r.probeAt) || !c.enter() {
		return
	}
	defer c.work.Done()
	r.probeAt = time.Now().Add(minRoutePause)
	for _, m := range c.members() {
		if m == c.preferred.Load() || r.usable(m.routeID.Load()) == nil {
			m.check(c)
		}
	}
}

func headerOf(answer clientv3.OpResponse) *pb.ResponseHeader {
	switch {
	case answer.Get() != nil:
		return answer.Get().Header
	case answer.Put() != nil:
		return answer.Put().Header
	case answer.Del() != nil:
		return answer.Del().Header
	}
	return answer.Txn().Header
}

// describeKeyspace reads the partitioning and the shards of the keyspace, as one member knows them.
func (c *Client) describeKeyspace(ctx context.Context) (*storepb.Keyspace, error) {
	r := request{op: "read the shards", repeatable: true, local: true}
	return call(ctx, c, r, func(ctx context.Context, etcd *clientv3.Client) (*storepb.Keyspace, error) {
		list, answer := &storepb.ListKeyspacesRequest{Name: c.cfg.Keyspace, RoutesOnly: true}, &storepb.ListKeyspacesResponse{}
		ctx = context.WithValue(ctx, keyspaceKey{}, "default")
		err := etcd.ActiveConnection().Invoke(ctx, "/concordkv.v1.Keyspaces/List", list, answer)
		if err != nil || len(answer.Keyspaces) == 0 {
			return &storepb.Keyspace{}, err
		}
		return answer.Keyspaces[0], nil
	})
}

// CheckLockName fails if the keys of a lock or an election can be in several shards, whose revisions would
// give them no order. The error shows a name that works. The packages lock and election call it.
// It accepts all names while the keyspace has only one shard.
func (c *Client) CheckLockName(ctx context.Context, name string) error {
	if !c.sharded.Load() || c.cfg.Keyspace == "" {
		return nil
	}
	keyspace, err := c.describeKeyspace(ctx)
	if nameOf(err) != "" {
		return nil // members reject the queue themselves once it spans shards
	} else if err != nil || keyspace.Partitioning == nil || len(keyspace.Shards) == 1 {
		return err
	}
	if advice := buckets.LockNameAdvice(keyspace.Partitioning, name); advice != "" {
		cause := errors.New("its keys can be in several shards")
		return &Error{Op: fmt.Sprintf("lock or election %q", name), Name: "KEYSPACE_IS_SHARDED", Err: cause, Next: advice}
	}
	return nil
}
