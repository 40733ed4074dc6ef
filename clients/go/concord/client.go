package concord

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"concordkv.invalid/concordkv.git/clients/go/internal/backoff"
	"concordkv.invalid/concordkv.git/clients/go/internal/hotkeys"
)

// Client calls one cluster. It is safe for concurrent use. Open one for a cluster, and close it at the end.
type Client struct {
	cfg   Config
	login *login

	// memberList begins with the given endpoints. A change replaces the slice.
	memberList atomic.Pointer[[]*member]
	preferred  atomic.Pointer[member]

	// others has the logins of Config.KeyspaceUsers.
	others []*login

	// sharded tells whether the answers come from a sharded keyspace. Open gets the first one.
	sharded atomic.Bool

	// concordKV tells whether a response has had a header that etcd never sends.
	concordKV atomic.Bool

	// storeRejected is the time at which a server has last rejected the commit of a transaction, or nil.
	storeRejected atomic.Pointer[time.Time]

	slots    freeSlots
	routes   shardRoutes
	renewals renewals
	hotKeys  *hotkeys.Table

	// budget limits the hedges, and the retries after rejections for overload.
	budget backoff.Budget

	// generation is that of the newest primary that a check has found.
	generation atomic.Int64

	// ctx ends when the client is closed.
	ctx    context.Context
	cancel context.CancelFunc

	mu     sync.Mutex
	closed bool

	// work counts the requests, watches, leases and checks that still run.
	work sync.WaitGroup
}

// Open connects to a cluster and logs in. It fails if no member answers until ctx ends or, if ctx has
// no deadline, within [Config.RequestTimeout]. The context limits only Open, not the client.
func Open(ctx context.Context, cfg Config) (*Client, error) {
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, err
	}
	c := &Client{cfg: cfg, login: newLogin(cfg.Keyspace, User{cfg.Username, cfg.Password, cfg.PasswordFunc})}
	for keyspace, user := range cfg.KeyspaceUsers {
		c.others = append(c.others, newLogin(keyspace, user))
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.hotKeys = hotkeys.NewTable(time.Now)
	c.routes = shardRoutes{client: c, seed: rand.Uint64(), stale: true, loaded: make(chan struct{})}
	var members []*member
	c.memberList.Store(&members)
	for _, endpoint := range cfg.Endpoints {
		m, err := c.newMember(endpoint)
		if err != nil {
			_ = c.Close()
			return nil, &Error{Op: "open", Endpoint: endpoint, Err: err, Next: "correct the endpoint or the TLS settings"}
		}
		members = append(members, m)
	}
	// Clients start at different members, so that they share the load.
	c.preferred.Store(members[rand.N(len(members))])
	r := request{op: "open", repeatable: true, local: true}
	_, err = call(ctx, c, r, greet)
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	if cfg.FollowMembers > 0 {
		c.updateMembers(ctx)
		c.spawn(c.followMembers)
	}
	return c, nil
}

func (c *Client) members() []*member { return *c.memberList.Load() }

// Etcd returns a client of etcd's module for all that this package leaves out: users, members and
// maintenance. It calls the member that this client prefers, with its token, and ends with this client.
// It does not move on to other members, and ends when [Config.FollowMembers] drops its member.
func (c *Client) Etcd(ctx context.Context) (*clientv3.Client, error) {
	return call(ctx, c, request{op: "find a member", repeatable: true}, greet)
}

// greet returns etcd if its member answers and accepts the token. The user needs no permission, although
// some versions of etcd tell their status only to root. A sharded keyspace has no status.
func greet(ctx context.Context, etcd *clientv3.Client) (*clientv3.Client, error) {
	_, err := askStatus(ctx, etcd)
	if err != nil && !isNamed(named(ctx, err), "PERMISSION_DENIED", "KEYSPACE_IS_SHARDED") {
		return nil, err
	}
	return etcd, nil
}

// Close ends all requests, watches, copies and leases of the client, and its connections. When it returns, no
// goroutine of the client is left. Leases are not revoked: they end on the server when their time is over.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	c.cancel()
	c.work.Wait()
	for _, m := range c.members() {
		m.close()
	}
	return nil
}

// enter registers work that Close waits for. It returns false if the client is closed.
func (c *Client) enter() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.work.Add(1)
	return true
}

// spawn runs f on a goroutine that Close waits for. The caller itself must run between enter and
// work.Done.
func (c *Client) spawn(f func()) { c.work.Go(f) }

// background is spawn for any caller. A closed client does not run f.
func (c *Client) background(f func()) {
	if c.enter() {
		defer c.work.Done()
		c.spawn(f)
	}
}

// withDeadline returns a context that has a deadline and ends when the client is closed.
func (c *Client) withDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	var cancel context.CancelFunc
	if _, limited := ctx.Deadline(); limited {
		ctx, cancel = context.WithCancel(ctx)
	} else {
		ctx, cancel = context.WithTimeout(ctx, c.cfg.RequestTimeout)
	}
	stop := context.AfterFunc(c.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}
