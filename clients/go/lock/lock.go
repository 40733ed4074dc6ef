// Package lock has distributed locks.
//
// A lock belongs to a lease. If its holder loses contact to the cluster, another client gets the lock
// after the time of the lease, and the holder learns of the loss before that. It also learns when
// its key is deleted. A paused process may learn it late, so let the protected resource check
// [Lock.Token], or make changes in the store depend on [Lock.Held] or [concord.Tx.Guard].
//
// The keys are those of etcd's package concurrency, so programs with either library exclude each other.
package lock

import (
	"context"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/queue"
)

// ErrHeld says that another client has the lock.
var ErrHeld = queue.ErrHeld

// Lock is a lock that this client holds or has held.
type Lock struct{ place *queue.Holder }

// Option changes how a lock is acquired.
type Option func(*settings)

type settings struct{ ttl time.Duration }

// TTL sets the time after which another client gets the lock of a crashed holder. The default is 10 s.
func TTL(ttl time.Duration) Option { return func(s *settings) { s.ttl = ttl } }

// Acquire waits for a lock until ctx ends. Waiting clients get it in the order of their requests.
func Acquire(ctx context.Context, client *concord.Client, name string, options ...Option) (*Lock, error) {
	return lockOf(queue.Acquire(ctx, client, name, nil, ttlOf(options)))
}

// Try returns a lock if it is free, and [ErrHeld] otherwise. A failed try writes no key.
func Try(ctx context.Context, client *concord.Client, name string, options ...Option) (*Lock, error) {
	return lockOf(queue.Try(ctx, client, name, ttlOf(options)))
}

func lockOf(place *queue.Holder, err error) (*Lock, error) {
	if err != nil {
		return nil, err
	}
	return &Lock{place}, nil
}

func ttlOf(options []Option) time.Duration {
	s := settings{ttl: queue.DefaultTTL}
	for _, option := range options {
		option(&s)
	}
	return s.ttl
}

// Token returns the fencing token. It is greater than that of every earlier holder. A resource that
// remembers the greatest one can refuse the requests of a holder that has lost the lock.
func (l *Lock) Token() int64 { return l.place.Token() }

// Key returns the key that exists while this client has the lock.
func (l *Lock) Key() string { return l.place.Key() }

// Held returns a condition for a [concord.Txn] that holds only while this client has the lock. In a sharded
// keyspace, it protects only keys with the lock's tag or path; [concord.Tx.Guard] protects all keys.
func (l *Lock) Held() concord.Condition { return l.place.Held() }

// Done returns a channel that is closed when the lock is lost or released.
func (l *Lock) Done() <-chan struct{} { return l.place.Done() }

// Err returns nil while the lock is held, and then the reason of its end. After a loss, it matches
// [concord.ErrLeaseLost].
func (l *Lock) Err() error { return l.place.Err() }

// Context returns a context for work that needs the lock: it ends when the lock is lost or released.
func (l *Lock) Context(parent context.Context) (context.Context, context.CancelFunc) {
	return l.place.Context(parent)
}

// Release frees the lock. It works also after the end of ctx, and takes 7 s at most. If it fails, the
// client keeps trying in the background until the lease of the lock is gone.
//
// If the lock was lost before, the first call returns an error that matches [concord.ErrLeaseLost].
func (l *Lock) Release(ctx context.Context) error { return l.place.Leave(ctx) }
