package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/concord"
	"concordkv.invalid/concordkv.git/clients/go/election"
	"concordkv.invalid/concordkv.git/clients/go/lock"
)

// holder is a lock or a leadership.
type holder interface {
	Token() int64
	Held() concord.Condition
	Done() <-chan struct{}
	Err() error
}

// wait is a request for a lock in the background.
type wait struct {
	cancel context.CancelFunc
	done   chan struct{}
	lock   *lock.Lock
	err    error
}

func (w *wait) Release(ctx context.Context) error {
	w.cancel()
	if <-w.done; w.err != nil {
		return nil
	}
	return w.lock.Release(ctx)
}

func coordinate(client *concord.Client, command string, words []string) (_ []string, err error) {
	switch command {
	case "lock":
		handles[words[0]], err = acquire(client, words[1], seconds(words[2]), millis(words[3]))
	case "campaign":
		handles[words[0]], err = within(millis(words[4]), func(ctx context.Context) (*election.Leadership, error) {
			return election.Campaign(ctx, client, words[1], []byte(words[2]), election.TTL(seconds(words[3])))
		})
	case "queue":
		waiting, cancel := context.WithCancel(ctx)
		w := &wait{cancel: cancel, done: make(chan struct{})}
		handles[words[0]] = w
		go func() {
			defer close(w.done)
			w.lock, w.err = lock.Acquire(waiting, client, words[1], lock.TTL(seconds(words[2])))
		}()
	case "guarded":
		result, err := client.Txn(ctx, concord.Txn{
			If:   []concord.Condition{handles[words[0]].(holder).Held()},
			Then: []concord.Op{concord.OpPut(words[1], []byte(words[2]))},
		})
		return one(result.Succeeded), err
	case "leader":
		leader, err := election.Current(ctx, client, words[0])
		if errors.Is(err, election.ErrNoLeader) {
			return nil, nil
		}
		return one(string(leader.Value)), err
	case "observe":
		for leader, err := range election.Observe(ctx, client, words[0]) {
			if err != nil || string(leader.Value) == words[1] {
				return nil, err
			}
		}
	case "contend":
		return contend(client, words[0], number(words[1]), number(words[2]), millis(words[3]))
	case "interrupt":
		err = interrupt(client, words[0], seconds(words[1]), number(words[2]))
	default:
		err = fmt.Errorf("there is no command %s", command)
	}
	return nil, err
}

func askHolder(command, name string, words []string) ([]string, error) {
	switch command {
	case "held":
		return one(handles[name].(holder).Err() == nil), nil
	case "token":
		return one(handles[name].(holder).Token()), nil
	case "lost":
		return one(isClosed(handles[name].(holder).Done(), words[0])), nil
	}
	w, waits := handles[name].(*wait)
	switch {
	case !waits:
		return nil, nil
	case !isClosed(w.done, words[0]):
		return nil, errLimit
	case w.err == nil:
		handles[name] = w.lock
	}
	return nil, w.err
}

func isClosed(done <-chan struct{}, limit string) bool {
	select {
	case <-done:
		return true
	case <-time.After(millis(limit)):
		return false
	}
}

func within[T any](limit time.Duration, wait func(context.Context) (T, error)) (T, error) {
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	result, err := wait(limited)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("%w: %w", errLimit, err)
	}
	return result, err
}

func acquire(client *concord.Client, name string, ttl, limit time.Duration) (*lock.Lock, error) {
	if limit == 0 {
		return lock.Try(ctx, client, name, lock.TTL(ttl))
	}
	return within(limit, func(ctx context.Context) (*lock.Lock, error) {
		return lock.Acquire(ctx, client, name, lock.TTL(ttl))
	})
}

func contend(client *concord.Client, name string, workers, rounds int64, limit time.Duration) (_ []string, err error) {
	var successes, holders atomic.Int64
	work := func() error {
		for range rounds {
			held, err := acquire(client, name, time.Minute, limit)
			if errors.Is(err, lock.ErrHeld) {
				continue
			} else if err != nil {
				return err
			}
			if holders.Add(1) > 1 {
				return errors.New("two workers hold the lock")
			}
			time.Sleep(time.Millisecond)
			holders.Add(-1)
			successes.Add(1)
			if err := held.Release(ctx); err != nil {
				return err
			}
		}
		return nil
	}
	ends := make(chan error)
	for range workers {
		go func() { ends <- work() }()
	}
	for range workers {
		err = errors.Join(err, <-ends)
	}
	return one(successes.Load()), err
}

func interrupt(client *concord.Client, name string, ttl time.Duration, rounds int64) error {
	var usual time.Duration
	for round := range rounds + 1 {
		waiting, cancel := context.WithCancel(ctx)
		if round > 0 { // the first round measures
			time.AfterFunc(rand.N(2*usual), cancel)
		}
		begun := time.Now()
		held, err := lock.Acquire(waiting, client, name, lock.TTL(ttl))
		if round == 0 {
			usual = time.Since(begun)
		}
		cancel()
		if err == nil {
			err = held.Release(ctx)
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			return err
		}
	}
	return nil
}
