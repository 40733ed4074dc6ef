package concord

import "sync"

// batch is a message of a watch: the events of complete revisions of one shard.
type batch struct {
	events []Event

	// origin is the cursor in the message.
	origin cursor

	// end is origin and all positions that arrived before the next batch. The mutex of progress guards
	// it and returned.
	end      cursor
	returned bool
}

// progress is the cursor after the events that the reader of a watch has received. It is safe for concurrent use.
type progress struct {
	mu      sync.Mutex
	reached cursor
	last    *batch // the latest one in the queue, or nil
}

// queued notes that the reader will get a batch.
func (p *progress) queued(b *batch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.last = b
}

// skipTo notes a position without events. It counts once the reader has all earlier events, and takes no
// place in the queue: so a watch that nobody reads still follows a compaction.
func (p *progress) skipTo(later cursor) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.last == nil || p.last.returned {
		p.reached.advance(later)
	} else {
		p.last.end.advance(later)
	}
}

// take removes the first event of a batch. The cursor passes a revision with its last event.
func (p *progress) take(b *batch) Event {
	p.mu.Lock()
	defer p.mu.Unlock()
	event := b.events[0]
	b.events = b.events[1:]
	switch revision := event.KeyValue.ModRevision; {
	case len(b.events) == 0:
		b.returned = true
		p.reached.advance(b.end)
	case b.events[0].KeyValue.ModRevision != revision && len(b.origin.shards) <= 1:
		p.reached.advance(b.origin.at(revision))
	}
	return event
}

func (p *progress) revision() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reached.revision
}

func (p *progress) text() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.reached.text()
}
