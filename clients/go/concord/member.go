package concord

import (
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"google.golang.org/grpc"
	grpcbackoff "google.golang.org/grpc/backoff"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
)

const (
	// connectTimeout limits an attempt to connect. A frozen process accepts connections without an answer.
	connectTimeout = 5 * time.Second

	// freshness is the time after an answer in which a member gets changes without a check.
	freshness = 250 * time.Millisecond

	// checkTimeout limits a check of a member.
	checkTimeout = time.Second

	// electionTime is the time after the failure of a leader in which other members may still follow it.
	electionTime = 2 * time.Second

	// streamCheckInterval is the time without an answer after which a member with watches is checked.
	streamCheckInterval = 2 * time.Second
)

var (
	errSilent     = errors.New("no response in time")
	errLeaderless = errors.New("the member knows no leader")
	errDeposed    = errors.New("the member follows a leader that has just failed")
	errLearner    = errors.New("the member is a learner, which serves only serializable reads")
)

// health is what a check shows about a member.
type health int

const (
	serving    health = iota
	leaderless        // it serves only requests for its local state
	unreachable
)

// member is one endpoint with its connections.
type member struct {
	endpoint string
	label    string // the endpoint in errors, with its proxy
	etcd     []*clientv3.Client
	next     atomic.Uint32
	dial     func() (*clientv3.Client, error)
	watches  sharedWatches

	// id is the id of the member in its cluster, or 0 before the first check.
	id atomic.Uint64

	// routeID is the ID for routes to shards. It is 0 while they avoid the member.
	routeID atomic.Uint64

	// generation is positive if the last check has found a primary with a standby, and -1 if its response had none.
	generation atomic.Int64

	// prefixed tells whether the client has a keyspace, and the member has offered the paths that etcd lacks.
	prefixed atomic.Bool

	// answered is the time of the last answer, in nanoseconds since epoch. It is 0 after a failure.
	answered atomic.Int64

	// failed is the time of the first failure since the last answer, or 0.
	failed atomic.Int64

	// down tells whether the last check has found the member unreachable, and it has not answered since.
	down atomic.Bool

	mu      sync.Mutex
	probe   *probe
	streams map[*duplex]struct{} // those of watches

	// renewing is the connection for renewals, or nil before the first one.
	renewing *clientv3.Client

	// guarded tells whether checkStreams runs.
	guarded bool

	// users counts the open requests and watches. The last one closes a retired member.
	users   int
	retired bool
}

// epoch is the reference of the monotonic times of members.
var epoch = time.Now().Add(-time.Hour)

// probe is a check that all waiting requests share.
type probe struct {
	done   chan struct{}
	health health
	leader uint64
	err    error
}

func (c *Client) newMember(endpoint string) (*member, error) {
	cfg := c.cfg
	m := &member{endpoint: endpoint, label: endpoint, streams: map[*duplex]struct{}{}}
	m.watches.streams = map[string]*watchStream{}
	proxy, err := cfg.proxyOf(endpoint)
	if err != nil {
		return nil, err
	}
	route := grpc.WithNoProxy()
	if proxy != nil {
		m.label += " through the proxy " + proxyAddress(proxy)
		route = grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
			return dialThrough(ctx, proxy, address)
		})
	}
	m.dial = func() (*clientv3.Client, error) {
		return clientv3.New(clientv3.Config{
			Endpoints:            []string{endpoint},
			TLS:                  cfg.TLS,
			DialKeepAliveTime:    10 * time.Second,
			DialKeepAliveTimeout: 5 * time.Second,
			Logger:               zap.NewNop(),
			MaxUnaryRetries:      1,             // the routing of this package repeats requests
			MaxCallSendMsgSize:   math.MaxInt32, // the server has a limit and a clear answer
			MaxCallRecvMsgSize:   math.MaxInt32,
			DialOptions: append(slices.Concat(renewedAuthorities(cfg.TLS), []grpc.DialOption{route, grpc.WithChainUnaryInterceptor(attachKey)}, cfg.DialOptions),
				grpc.WithStatsHandler(traceHandler{c, m}),
				grpc.WithChainUnaryInterceptor(traceHandler{c, m}.failFast),
				grpc.WithChainStreamInterceptor(m.prefixStream),
				grpc.WithPerRPCCredentials(c.login),
				grpc.WithConnectParams(grpc.ConnectParams{
					Backoff:           grpcbackoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
					MinConnectTimeout: connectTimeout,
				}),
			),
		})
	}
	for range cfg.Connections {
		etcd, err := m.dial()
		if err != nil {
			m.close()
			return nil, err
		}
		m.etcd = append(m.etcd, etcd)
	}
	return m, nil
}

func (m *member) close() {
	for _, etcd := range m.etcd {
		_ = etcd.Close()
	}
	if m.renewing != nil {
		_ = m.renewing.Close()
		m.renewing = nil
	}
}

// renewalConnection returns the connection that only renewals use. The caller must be counted by use.
func (m *member) renewalConnection() (_ *clientv3.Client, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.renewing == nil {
		m.renewing, err = m.dial()
	}
	return m.renewing, err
}

// use keeps the connections open until the returned function is called. A request that finds them closed
// is not sent, and moves on.
func (m *member) use() func() {
	m.count(func() { m.users++ })
	return func() { m.count(func() { m.users-- }) }
}

// retire closes the connections after their open requests and watches.
func (m *member) retire() { m.count(func() { m.retired = true }) }

func (m *member) count(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if change(); m.retired && m.users == 0 {
		m.close()
	}
}

// connection returns the next connection in round-robin order.
func (m *member) connection() *clientv3.Client {
	return m.etcd[int(m.next.Add(1))%len(m.etcd)]
}

func (m *member) hasAnswered() {
	m.answered.Store(int64(time.Since(epoch)))
	m.failed.Store(0)
	m.down.Store(false)
}

func (m *member) hasFailed() {
	m.answered.Store(0)
	m.failed.CompareAndSwap(0, int64(time.Since(epoch)))
}

// silence returns the time since the last answer.
func (m *member) silence() time.Duration {
	return time.Since(epoch) - time.Duration(m.answered.Load())
}

// check starts a check of the member, or joins the one that runs.
func (m *member) check(c *Client) *probe {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.probe == nil {
		p := &probe{done: make(chan struct{})}
		m.probe = p
		c.spawn(func() {
			ctx, cancel := context.WithTimeout(c.ctx, checkTimeout)
			defer cancel()
			role := make(chan error, 1)
			c.spawn(func() { role <- c.checkGeneration(ctx, m) })
			t := &trace{}
			asking := traced(clientv3.WithRequireLeader(ctx), t)
			answer, err := askStatus(asking, m.connection())
			err = named(asking, err)
			p.health, p.err = healthOf(answer, err, t)
			switch unusable := <-role; {
			case unusable != nil && p.health != unreachable:
				p.health, p.err = unreachable, unusable
				m.answered.Store(0)
			case err == nil:
				p.leader = answer.Leader
				m.id.Store(answer.Header.MemberId)
				m.hasAnswered()
			case t.answered.Load():
				m.hasAnswered()
			default:
				if ctx.Err() != nil && !errors.Is(err, errNoStream) {
					p.err = errSilent
				}
				m.hasFailed()
			}
			m.down.Store(p.health == unreachable)
			m.mu.Lock()
			m.probe = nil
			m.mu.Unlock()
			close(p.done)
		})
	}
	return m.probe
}

func askStatus(ctx context.Context, etcd *clientv3.Client) (*pb.StatusResponse, error) {
	return pb.NewMaintenanceClient(etcd.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
}

// healthOf interprets the answer of a check.
func healthOf(answer *pb.StatusResponse, err error, t *trace) (health, error) {
	switch {
	case isNamed(err, "NO_LEADER"):
		return leaderless, errLeaderless
	case err != nil && t.answered.Load():
		return serving, err // the member refuses the question, so it serves
	case err != nil:
		return unreachable, err
	case answer.IsLearner:
		return leaderless, errLearner
	}
	return serving, nil
}

// watchOver ends s if the member stops answering. The returned function releases s.
func (m *member) watchOver(c *Client, s *duplex) func() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.streams[s] = struct{}{}
	if !m.guarded {
		m.guarded = true
		c.spawn(func() { m.checkStreams(c) })
	}
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.streams, s)
	}
}

// checkStreams checks a silent member regularly while it has streams, and ends them all if it
// does not serve. A frozen process keeps its connections, so the streams would wait for ever.
func (m *member) checkStreams(c *Client) {
	for backoff.Sleep(c.ctx, streamCheckInterval) {
		var err error
		if m.silence() > streamCheckInterval {
			p := m.check(c)
			<-p.done
			if p.health != serving {
				err = p.err
			}
		}
		m.mu.Lock()
		if err != nil {
			m.hasFailed()
			for s := range m.streams {
				s.cancel(err)
			}
			clear(m.streams)
		}
		m.guarded = len(m.streams) > 0
		guarded := m.guarded
		m.mu.Unlock()
		if !guarded {
			return
		}
	}
}
