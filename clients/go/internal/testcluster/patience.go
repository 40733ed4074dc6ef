//go:build unix

package testcluster

import (
	"testing"
	"time"
)

// LongTTL is the time of leases that tests must not lose. On a busy machine, a cluster may have no leader
// for half a minute.
const LongTTL = 10 * time.Minute

// Patiently calls attempt with a time limit until it succeeds, each time with twice the limit. So a test of
// a limit is short, and a busy machine does not break it.
func Patiently(t *testing.T, limit time.Duration, attempt func(limit time.Duration) error) {
	t.Helper()
	const attempts = 6
	for i := 1; ; i++ {
		err := attempt(limit)
		if err == nil {
			return
		}
		if i == attempts {
			t.Fatalf("with a limit of %v: %v", limit, err)
		}
		t.Logf("with a limit of %v: %v", limit, err)
		limit *= 2
	}
}
