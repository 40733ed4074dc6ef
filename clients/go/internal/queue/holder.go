package queue

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

// watchDelay is the time after which a holder watches its key. A shorter hold costs no watch.
const watchDelay = 100 * time.Millisecond

// confirmTimeout limits the read of the key before a release.
const confirmTimeout = 2 * time.Second

// Holder is the first candidate of a queue, until it leaves or loses its lease or its key.
type Holder struct {
	*candidate
	ctx context.Context // ends with the hold; its cause says why
	end context.CancelCauseFunc

	// left tells whether Leave has been called.
	left atomic.Bool
}

// hold watches over a candidate that was the first one at a revision.
func hold(c *candidate, won int64) *Holder {
	h := &Holder{candidate: c}
	h.ctx, h.end = context.WithCancelCause(context.Background())
	go func() {
		leased, cancel := c.lease.Context(context.Background())
		defer cancel()
		loss := h.awaitLoss(leased, won)
		if h.Err() == nil {
			h.end(loss)
			_ = c.leave(h.ctx)
		}
	}()
	return h
}

// awaitLoss returns the reason when the key is gone or can no longer be read, or ctx ends.
func (h *Holder) awaitLoss(ctx context.Context, after int64) error {
	for pause, retries := watchDelay, 0; backoff.Sleep(ctx, pause); pause, retries = backoff.Pause(ctx, retries), retries+1 {
		if h.awaitRemoval(ctx, h.key, after) == nil {
			return ErrRemoved
		}
		// After any other end of the watch, a read decides.
		result, err := h.client.Txn(ctx, concord.Txn{If: []concord.Condition{h.Held()}, Then: []concord.Op{concord.OpGet(h.key)}})
		var failed *concord.Error
		switch {
		case err == nil && !result.Succeeded:
			return ErrRemoved
		case err == nil:
			after = result.Revision
		case errors.Is(err, concord.ErrClosed):
			return concord.ErrClosed
		case !errors.As(err, &failed) || !failed.Temporary():
			return fmt.Errorf("%w: the key of the holder can no longer be read: %w", concord.ErrLeaseLost, err)
		}
	}
	return ctx.Err()
}

// Key exists during the hold.
func (h *Holder) Key() string { return h.key }

// Token is the revision that created the key. It grows with each holder.
func (h *Holder) Token() int64 { return h.created }

// Held holds while the key of the holder exists.
func (h *Holder) Held() concord.Condition { return concord.CreateRevisionIs(h.key, h.created) }

// Put replaces the value of the key.
func (h *Holder) Put(value []byte) concord.Op {
	return concord.OpPut(h.key, value, concord.WithLease(h.lease.ID()))
}

// Done is closed at the end of the hold.
func (h *Holder) Done() <-chan struct{} {
	_ = h.Err()
	return h.ctx.Done()
}

// Err returns the reason of the end, or nil. It shows the end of the lease at once.
func (h *Holder) Err() error {
	if err := h.lease.Err(); err != nil {
		h.end(err)
	}
	return context.Cause(h.ctx)
}

// Context returns a context that ends with the hold, and has its cause.
func (h *Holder) Context(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(parent)
	stop := context.AfterFunc(h.ctx, func() { cancel(h.Err()) })
	return ctx, func() {
		stop()
		cancel(context.Canceled)
	}
}

// Leave ends the hold, also after the end of ctx. It takes 7 s at most. The first call reports an earlier loss.
func (h *Holder) Leave(ctx context.Context) error {
	first, loss := !h.left.Swap(true), h.Err()
	if first && loss == nil && h.isRemoved(ctx) {
		loss = ErrRemoved
		h.end(loss)
	}
	h.end(concord.ErrLeaseRevoked)
	err := h.leave(ctx)
	if first && errors.Is(loss, concord.ErrLeaseLost) {
		return fmt.Errorf("concord: %s was lost before its release: %w", h.key, loss)
	}
	return err
}

// isRemoved reads the key, since the watch reports a deletion late, and a short hold has none. Without a response,
// the lease decides.
func (h *Holder) isRemoved(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), confirmTimeout)
	defer cancel()
	own, err := h.client.Get(ctx, h.key)
	return errors.Is(err, concord.ErrKeyNotFound) || err == nil && own.CreateRevision != h.created
}
