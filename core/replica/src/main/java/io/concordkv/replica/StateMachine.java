package io.concordkv.replica;

import io.concordkv.raft.Entry;
import io.concordkv.raft.Role;
import io.concordkv.raft.SnapshotMark;
import java.util.List;

/// The replicated state of a group. Owned by its loop; all methods are called there.
public interface StateMachine {
  /// The last applied position and the configuration there. Stored in the same batch as the state,
  /// so it is exact after any crash.
  SnapshotMark applied();

  /// The index up to which the state survives a crash. The log is needed behind it.
  long durableIndex();

  /// Asks for a flush of the current state, so that the log can be trimmed. A state machine that
  /// flushes regularly is asked only if that does not suffice.
  void flush();

  /// Applies entries of every kind strictly in order, then runs `done`, now or later. The next
  /// batch follows after that. A CONFIGURATION entry holds an
  /// [io.concordkv.raft.ConfigurationEntry] with the context of the state machine. `after` is the
  /// position of the last entry and the configuration in force behind it; both must be stored with
  /// the state.
  ///
  /// If the state is damaged, `done` runs early, with [#applied()] before the first entry that
  /// could not be applied. The state machine has reported the damage, and gets no entries until its
  /// state is replaced.
  void apply(List<Entry> entries, SnapshotMark after, Runnable done);

  /// The current or a slightly later state, for a transfer to a peer.
  ///
  /// @param from index that the state must contain, if it has been applied
  /// @param bare without the data of clients: for a witness
  SnapshotSource snapshot(long from, boolean bare);

  /// Receives a new state from a peer.
  SnapshotSink restore();

  /// The member's role, term or leader changed. `leader` is 0 if none is known.
  void lead(Role role, long term, long leader);
}
