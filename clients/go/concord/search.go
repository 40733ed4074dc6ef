package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

// memberSet is a small set of members. It is safe for concurrent use.
type memberSet struct {
	mu      sync.Mutex
	members []*member
}

func (s *memberSet) has(m *member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Contains(s.members, m)
}

// add returns false if m was in the set.
func (s *memberSet) add(m *member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.members, m) {
		return false
	}
	s.members = append(s.members, m)
	return true
}

// first returns nil if the set is empty.
func (s *memberSet) first() *member {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.members) == 0 {
		return nil
	}
	return s.members[0]
}

func (s *memberSet) remove(m *member) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.members = slices.DeleteFunc(s.members, func(each *member) bool { return each == m })
}

// pick returns a member that can serve a request, and adds it to excluded.
func (c *Client) pick(ctx context.Context, r request, excluded *memberSet) (*member, error) {
	m := cmp.Or(r.first, c.preferred.Load())
	if (m.silence() < freshness || r.repeatable && m.answered.Load() != 0) && !c.isOutdated(m) && excluded.add(m) {
		return m, nil
	}
	return c.find(ctx, r, excluded)
}

// moveOnFrom prefers the member after m, if m is still preferred.
func (c *Client) moveOnFrom(m *member) {
	members := c.members()
	c.preferred.CompareAndSwap(m, members[(slices.Index(members, m)+1)%len(members)])
}

// errNoCandidate ends a search without members that may get the request.
var errNoCandidate = errors.New("no other member")

// report is the result of a check in a search.
type report struct {
	index int
	probe *probe
}

// find checks the members until one can serve the request. It begins with the preferred one. The next
// check starts when one fails or has no answer within the patience. It gives up when ctx ends, or when
// no member has answered for the dial timeout and each has been checked.
func (c *Client) find(ctx context.Context, r request, excluded *memberSet) (*member, error) {
	members := c.members()
	first := max(0, slices.Index(members, c.preferred.Load()))
	candidates := slices.DeleteFunc(slices.Concat(members[first:], members[:first]), excluded.has)
	if i := slices.Index(candidates, r.first); i > 0 {
		candidates = slices.Insert(slices.Delete(candidates, i, i+1), 0, r.first)
	}
	if len(candidates) == 0 {
		return nil, errNoCandidate
	}
	failure := &noMemberError{}
	for _, m := range candidates {
		failure.endpoints = append(failure.endpoints, m.label)
		failure.reasons = append(failure.reasons, errSilent)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reports := make(chan report, len(candidates))
	check := func(index int, pause time.Duration) {
		c.spawn(func() {
			if !backoff.Sleep(ctx, pause) {
				return
			}
			p := candidates[index].check(c)
			select {
			case <-p.done:
				reports <- report{index, p}
			case <-ctx.Done():
			}
		})
	}
	begun, reported, late := 0, &memberSet{}, false
	begin := func() {
		if begun < len(candidates) {
			begun++
			check(begun-1, 0)
		}
	}
	begin()
	next := time.NewTicker(patience)
	defer next.Stop()
	silent := time.NewTimer(c.cfg.DialTimeout)
	defer silent.Stop()
	for {
		if late && len(reported.members) == len(candidates) {
			return nil, failure
		}
		select {
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: %w", ctx.Err(), failure)
		case <-silent.C:
			late = true
		case <-next.C:
			begin()
		case found := <-reports:
			m, health, err := candidates[found.index], found.probe.health, found.probe.err
			if health == serving && c.hasJustFailed(found.probe.leader) {
				health, err = leaderless, errDeposed
			}
			if (health == serving || health == leaderless && r.local) && excluded.add(m) {
				if m != r.first {
					c.preferred.Store(m)
				}
				return m, nil
			}
			if health != unreachable {
				silent.Reset(c.cfg.DialTimeout)
				late, failure.responded = false, true
			}
			if err != nil {
				failure.reasons[found.index] = err
			}
			if !slices.ContainsFunc(failure.reasons, func(reason error) bool { return reason != errNoKeyspaces }) {
				return nil, failure // waiting cannot help
			}
			reported.add(m)
			begin()
			check(found.index, retryPause)
		}
	}
}

// hasJustFailed tells whether a leader does not answer this client any more. Other members learn of its
// end a little later, and would pass changes to it until then.
func (c *Client) hasJustFailed(leader uint64) bool {
	for _, m := range c.members() {
		failed := m.failed.Load()
		if failed != 0 && leader != 0 && m.id.Load() == leader {
			return time.Since(epoch)-time.Duration(failed) < electionTime
		}
	}
	return false
}
