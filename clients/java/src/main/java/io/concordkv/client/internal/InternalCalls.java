package io.concordkv.client.internal;

/// The calls of a client that only the command line and the members use.
///
/// @param store reads and atomic commits over several keyspaces
/// @param journals the calls of backups and standby clusters
/// @param shadow the state of the client's keyspace as the shadow of an etcd
public record InternalCalls(RawStoreCalls store, JournalClient journals, ShadowClient shadow) {}
