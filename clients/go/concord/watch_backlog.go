package concord

import (
	"context"
	"sync"
)

// batch is a message of a watch: the events of complete revisions of one shard.
type batch struct {
	events []Event
	bytes  int

	// origin is the cursor in the message. end also has all positions that arrived before the next batch.
	origin, end cursor
}

// backlog has the unread events of a watch, and the cursor before them. It is safe for concurrent use.
type backlog struct {
	// arrived and removed hold one signal: that a batch was added, and that one was removed.
	arrived, removed chan struct{}

	mu      sync.Mutex
	reached cursor
	batches []*batch
	bytes   int
}

// add queues a batch, or returns false if the backlog is full. A position without events counts once the reader has
// all earlier events, and takes no place: so a watch that nobody reads still follows a compaction.
func (l *backlog) add(b *batch) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case len(b.events) == 0 && len(l.batches) == 0:
		l.reached.advance(b.end)
	case len(b.events) == 0:
		l.batches[len(l.batches)-1].end.advance(b.end)
	case l.bytes > maxBufferedBytes:
		return false
	default:
		l.batches, l.bytes = append(l.batches, b), l.bytes+b.bytes
		signal(l.arrived)
	}
	return true
}

// awaitReader waits until the backlog is empty, or ctx ends.
func (l *backlog) awaitReader(ctx context.Context) {
	for empty := false; !empty && ctx.Err() == nil; {
		select {
		case <-l.removed:
		case <-ctx.Done():
		}
		l.mu.Lock()
		empty = len(l.batches) == 0
		l.mu.Unlock()
	}
}

// take removes at most limit events of the first batch. The cursor passes a revision with its last event.
func (l *backlog) take(limit int) (events []Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.batches) == 0 {
		return nil
	}
	b := l.batches[0]
	count := min(limit, len(b.events))
	events, b.events = b.events[:count], b.events[count:]
	switch revision := events[count-1].KeyValue.ModRevision; {
	case len(b.events) == 0:
		l.reached.advance(b.end)
		l.batches[0], l.batches, l.bytes = nil, l.batches[1:], l.bytes-b.bytes
		signal(l.removed)
	case b.events[0].KeyValue.ModRevision != revision && len(b.origin.shards) <= 1:
		l.reached.advance(b.origin.at(revision))
	}
	return events
}

func (l *backlog) revision() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reached.revision
}

func (l *backlog) setHistory(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reached.history = name
}

func (l *backlog) text() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.reached.text()
}

// signal fills a channel of capacity 1, unless it is full.
func signal(channel chan<- struct{}) {
	select {
	case channel <- struct{}{}:
	default:
	}
}
