package io.concordkv.storage.wal;

import io.concordkv.base.Bytes;

/// One record of the log. Recovery passes it to the Raft group `group`. Only the replica of that
/// group interprets `kind` and `payload`.
public record WalRecord(long group, int kind, Bytes payload) {}
