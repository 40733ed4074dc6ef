package concord

import (
	"errors"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// renewalPatience is the time after which a stream without a response to a renewal is replaced.
const renewalPatience = 2 * time.Second

// renewals is one stream for all leases of a client. It has its own connection to the preferred member, so no
// other call can delay it. It is safe for concurrent use.
//
// It repeats nothing. A lease whose renewal fails or is late here sends a call of its own, which searches for a
// member and logs in as each read does.
type renewals struct {
	mu      sync.Mutex
	leases  int
	current *renewalStream
}

type renewalStream struct {
	*duplex
	member  *member
	session *session

	// pending is in the order of the requests. In a sharded keyspace, the responses can have another one.
	// The mutex of renewals guards it.
	pending []pendingRenewal
}

type pendingRenewal struct {
	id   LeaseID
	sent time.Time
	ttl  chan<- int64
}

// count counts the renewed leases. The stream ends with the last one.
func (r *renewals) count(change int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.leases += change; r.leases == 0 && r.current != nil {
		r.current.cancel(nil)
		r.current = nil
	}
}

// send renews a lease. The channel gets its remaining seconds, or is closed after a failure.
func (r *renewals) send(c *Client, id LeaseID) <-chan int64 {
	ttl := make(chan int64, 1)
	r.mu.Lock()
	defer r.mu.Unlock()
	m, login := c.preferred.Load(), c.login.session.Load()
	if r.leases == 0 || c.isOutdated(m) {
		close(ttl)
		return ttl
	}
	s := r.current
	if s == nil || !s.serves(m, login) {
		if s != nil {
			s.cancel(nil)
		}
		s = &renewalStream{duplex: c.newDuplex(), member: m, session: login}
		r.current = s
		c.spawn(func() { r.run(c, s) })
	}
	s.pending = append(s.pending, pendingRenewal{id, time.Now(), ttl})
	s.send(&pb.LeaseKeepAliveRequest{ID: int64(id)})
	return ttl
}

func (s *renewalStream) serves(m *member, login *session) bool {
	stuck := len(s.pending) > 0 && time.Since(s.pending[0].sent) > renewalPatience
	return s.member == m && s.session == login && s.ctx.Err() == nil && !stuck
}

func (r *renewals) run(c *Client, s *renewalStream) {
	defer s.member.use()()
	if etcd, err := s.member.renewalConnection(); err == nil {
		_ = s.run(c, etcd, "/etcdserverpb.Lease/LeaseKeepAlive", true, func(wire grpc.ClientStream) error {
			answer := &pb.LeaseKeepAliveResponse{}
			if err := wire.RecvMsg(answer); err != nil {
				return err
			}
			return r.received(s, answer)
		})
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	s.cancel(nil)
	for _, each := range s.pending {
		close(each.ttl)
	}
}

func (r *renewals) received(s *renewalStream, answer *pb.LeaseKeepAliveResponse) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(s.pending, func(each pendingRenewal) bool { return each.id == LeaseID(answer.ID) })
	if i < 0 {
		return errors.New("the response is for another lease")
	}
	s.pending[i].ttl <- answer.TTL
	s.pending = slices.Delete(s.pending, i, i+1)
	return nil
}
