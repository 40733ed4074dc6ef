// Package election elects one of several clients as the leader.
//
// Leadership belongs to a lease, as a lock does: see package lock for its limits. The keys are those of
// etcd's package concurrency, so programs with either library take part in the same election.
package election

import (
	"context"
	"errors"
	"iter"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/queue"
)

var (
	// ErrNoLeader says that there is no leader.
	ErrNoLeader = errors.New("concord: the election has no leader")

	// ErrNotLeader says that this client no longer leads.
	ErrNotLeader = errors.New("concord: this client does not lead any more")
)

// Leader is the winner of an election.
type Leader struct {
	// Value is what the leader has proclaimed, such as its address.
	Value []byte

	// Token is the fencing token: it is greater than that of every earlier leader.
	Token int64
}

// Leadership is won by [Campaign].
type Leadership struct {
	client *concord.Client
	place  *queue.Holder
}

// Option changes a campaign.
type Option func(*settings)

type settings struct{ ttl time.Duration }

// TTL sets the time after which a crashed leader is replaced. The default is 10 s.
func TTL(ttl time.Duration) Option { return func(s *settings) { s.ttl = ttl } }

// Campaign waits until this client leads or ctx ends. Others see the value from then on.
func Campaign(
	ctx context.Context, client *concord.Client, name string, value []byte, options ...Option,
) (*Leadership, error) {
	s := settings{ttl: queue.DefaultTTL}
	for _, option := range options {
		option(&s)
	}
	place, err := queue.Acquire(ctx, client, name, value, s.ttl)
	if err != nil {
		return nil, err
	}
	return &Leadership{client, place}, nil
}

// Proclaim changes the value of the leader.
func (l *Leadership) Proclaim(ctx context.Context, value []byte) error {
	result, err := l.client.Txn(ctx, concord.Txn{
		If:   []concord.Condition{l.Held()},
		Then: []concord.Op{l.place.Put(value)},
	})
	if err == nil && !result.Succeeded {
		return ErrNotLeader
	}
	return err
}

// Token returns the fencing token. It is greater than that of every earlier leader.
func (l *Leadership) Token() int64 { return l.place.Token() }

// Key returns the key that exists while this client leads.
func (l *Leadership) Key() string { return l.place.Key() }

// Held returns a condition for a [concord.Txn] that holds only while this client leads. In a sharded
// keyspace, it protects only keys with the election's tag or path; [concord.Tx.Guard] protects all keys.
func (l *Leadership) Held() concord.Condition { return l.place.Held() }

// Done returns a channel that is closed when the leadership ends.
func (l *Leadership) Done() <-chan struct{} { return l.place.Done() }

// Err returns nil while this client leads, and then the reason of the end.
func (l *Leadership) Err() error { return l.place.Err() }

// Context returns a context for the work of the leader: it ends with the leadership.
func (l *Leadership) Context(parent context.Context) (context.Context, context.CancelFunc) {
	return l.place.Context(parent)
}

// Resign ends the leadership. It works also after the end of ctx, and takes 7 s at most.
//
// If the leadership was lost before, the first call returns an error that matches [concord.ErrLeaseLost].
func (l *Leadership) Resign(ctx context.Context) error { return l.place.Leave(ctx) }

// Current returns the leader, or [ErrNoLeader].
func Current(ctx context.Context, client *concord.Client, name string) (Leader, error) {
	if err := client.CheckLockName(ctx, name); err != nil {
		return Leader{}, err
	}
	for kv, err := range client.Scan(ctx, concord.Prefix(name+"/"), concord.ByCreation(), concord.Limit(1)) {
		return Leader{kv.Value, kv.CreateRevision}, err
	}
	return Leader{}, ErrNoLeader
}

// Observe returns the present leader and each later leader and value, until ctx ends. An error ends
// the loop.
func Observe(ctx context.Context, client *concord.Client, name string) iter.Seq2[Leader, error] {
	return func(yield func(Leader, error) bool) {
		if err := client.CheckLockName(ctx, name); err != nil {
			yield(Leader{}, err)
			return
		}
		o := observer{ctx: ctx, client: client, keys: concord.Prefix(name + "/"), yield: yield}
		for {
			err := o.follow()
			if errors.Is(err, concord.ErrCompacted) {
				continue // read the candidates again
			}
			if err != nil {
				yield(Leader{}, err)
			}
			return
		}
	}
}

// observer keeps the candidates of an election. The one with the oldest key leads.
type observer struct {
	ctx        context.Context
	client     *concord.Client
	keys       concord.KeyRange
	yield      func(Leader, error) bool
	candidates map[string]concord.KeyValue
	told       concord.KeyValue
}

// follow returns nil when the receiver has ended the loop.
func (o *observer) follow() error {
	// In a sharded keyspace, only a read of these keys has the revision of their shard.
	first, err := o.client.Batch(o.ctx, concord.OpScan(o.keys, concord.Limit(1), concord.KeysOnly()))
	if err != nil {
		return err
	}
	o.candidates = map[string]concord.KeyValue{}
	for kv, err := range o.client.Scan(o.ctx, o.keys, concord.AtRevision(first.Revision)) {
		if err != nil {
			return err
		}
		o.candidates[kv.Key] = kv
	}
	watcher, err := o.client.Watch(o.ctx, o.keys, concord.FromRevision(first.Revision+1))
	if err != nil {
		return err
	}
	defer watcher.Close()
	for o.tell() {
		event, err := watcher.Next(o.ctx)
		if err != nil {
			return err
		}
		if event.Deleted {
			delete(o.candidates, event.KeyValue.Key)
		} else {
			o.candidates[event.KeyValue.Key] = event.KeyValue
		}
	}
	return nil
}

// tell passes on the leader if it is new. It returns false at the end of the loop.
func (o *observer) tell() bool {
	var leader concord.KeyValue
	for _, kv := range o.candidates {
		if leader.CreateRevision == 0 || kv.CreateRevision < leader.CreateRevision {
			leader = kv
		}
	}
	if leader.CreateRevision == 0 || leader.Key == o.told.Key && leader.ModRevision == o.told.ModRevision {
		return true
	}
	o.told = leader
	return o.yield(Leader{leader.Value, leader.CreateRevision}, nil)
}
