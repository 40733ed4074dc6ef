// Package concord calls a ConcordKV or etcd cluster.
//
// [Open] returns a [Client], which keeps connections to all members and moves each request to one that
// can serve it: also when a member is frozen, or knows no leader.
//
//	client, err := concord.Open(ctx, concord.Config{Endpoints: []string{"127.0.0.1:2379", "127.0.0.1:22379"}})
//	if err != nil {
//		return err
//	}
//	defer client.Close()
//	revision, err := client.Put(ctx, "greeting", []byte("hello"))
//
// # Time limits
//
// Each request ends with its context. If the context has no deadline, [Config.RequestTimeout] limits it.
// Watches, leases and copies last longer: a watch ends with its context, a lease with [Lease.Revoke], and
// a [LocalCopy] with its Close.
//
// # Repetition
//
// The client sends reads again until one succeeds or their time is over. It sends a change again only if
// no member can have executed it. If that is unclear, the error matches [ErrOutcomeUnknown]. Give the
// option [Repeatable] if a repetition does no harm.
//
// # Errors
//
// Requests return an [*Error] with the member, the cause and the next step. Test for causes with
// [errors.Is]: the errors of this package, of package rpctypes of etcd's client, and of package context.
//
// Locks are in package lock, and elections in package election.
package concord
