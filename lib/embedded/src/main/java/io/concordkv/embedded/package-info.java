/// The embedded store: [ConcordDb] for Java programs, over any engine and without a cluster.
///
/// This package and `map` are the API. The other packages below it are internal, although Java
/// needs some of their classes to be public:
///
/// | package | content |
/// |---|---|
/// | `access` | calls from any thread to the loop of the store, views and cursors |
/// | `backup` | backups and restores |
/// | `store` | the engine, the log and the maintenance of both, on one loop |
/// | `lock` | locks and the validation of optimistic commits |
/// | `log` | the format of the log, and its archive |
/// | `files` | the files that identify and lock a store |
///
/// Internal packages do not depend on this one. It converts options, progress and results, and
/// makes the exceptions.
///
/// The store itself is single-threaded: one loop, one `Env`, no locks, so a simulator runs it as it
/// is ([HostedStore]). Threads share only this state:
///
/// | state | shared by | reason |
/// |---|---|---|
/// | the queue of the loop | a lock-free queue and a future per call | the engine has one owner; a caller that finds the loop idle runs its task itself |
/// | the latest view | an `AtomicReference` to a view with a reference count | reads take no lock. With an engine in memory, a reader may have to wait for the writes in progress, so that these need not copy pages |
/// | the codecs of named maps | a volatile reference to a map that the loop replaces | reads check their codecs without a lock |
/// | the number of open transactions | an `AtomicInteger` | without transactions, the store does not remember written keys |
/// | the number of the next transaction | an `AtomicLong` | a transaction begins without a call to the loop |
/// | the exclusive tasks (checkpoint, backup, compaction, migration, ingestion) | a `ReentrantLock` in [ConcordDb] | one at a time |
@NullMarked
package io.concordkv.embedded;

import org.jspecify.annotations.NullMarked;
