package conformance

import (
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/tests/v3/robustness/traffic"
)

// fault disturbs a cluster under traffic, and repairs it.
type fault struct {
	name   string
	victim func(*testing.T, *cluster) *member
	inject func(*testing.T, *recording, *member)
}

var (
	leaderFaults = []fault{
		{"kill the leader", leader, kill},
		{"pause the leader", leader, pause},
		{"isolate the leader", leader, isolate},
		{"kill all members", leader, killAll},
	}
	followerFaults = []fault{
		{"kill a follower", follower, kill},
		{"pause a follower", follower, pause},
		{"isolate a follower", follower, isolate},
	}
)

func shuffled(faults []fault) []fault {
	faults = slices.Clone(faults)
	rand.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	return faults
}

func leader(t *testing.T, c *cluster) *member { return c.leader(t) }

func follower(t *testing.T, c *cluster) *member {
	return c.members[(slices.Index(c.members, c.leader(t))+1)%len(c.members)]
}

func kill(t *testing.T, r *recording, m *member) {
	m.kill()
	r.awaitWrites(t)
	m.start(t)
}

func killAll(t *testing.T, r *recording, _ *member) {
	for _, m := range r.cluster.members {
		must(t, m.process.Process.Kill())
	}
	for _, m := range r.cluster.members {
		m.kill()
		m.start(t)
	}
}

func pause(t *testing.T, r *recording, m *member) {
	must(t, m.process.Process.Signal(syscall.SIGSTOP))
	r.awaitWrites(t)
	awaitNewRequests()
	must(t, m.process.Process.Signal(syscall.SIGCONT))
}

func isolate(t *testing.T, r *recording, m *member) {
	m.isolated.Store(true)
	reached := r.awaitWrites(t)
	awaitNewRequests()
	await(t, "the status of the isolated member", func() bool {
		status, err := r.cluster.status(m)
		if err == nil && status.Header.Revision >= reached {
			t.Fatalf("the partition has no effect: %s has revision %d", m.name, status.Header.Revision)
		}
		return err == nil
	})
	m.isolated.Store(false)
}

// awaitNewRequests lets the pending requests of an outdated member time out. Their successors start after writes that
// the member has missed, so a response from its local data would be a stale read.
func awaitNewRequests() { time.Sleep(traffic.RequestTimeout) }
