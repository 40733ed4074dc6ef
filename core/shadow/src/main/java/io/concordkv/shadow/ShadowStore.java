package io.concordkv.shadow;

import io.concordkv.node.command.ShadowCommand;
import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.v1.ShadowStatus;
import java.util.List;
import java.util.function.Predicate;

/// The keyspace that stores the state of a shadow. Any thread may call it.
public interface ShadowStore {
  /// Why a call has failed.
  enum Failure {
    /// The state is not the one that the command expects.
    CONFLICT,
    NO_KEYSPACE,
    /// There was no response, or the cluster has no leader.
    UNAVAILABLE,
    OTHER
  }

  ShadowStatus status();

  ShadowStatus apply(ShadowCommand command);

  List<AlarmMember> alarms();

  Failure classify(RuntimeException failure);

  /// Lets `change` edit the latest state, and stores the result. It runs again after a conflict.
  ///
  /// @param change returns false to store nothing
  /// @return the state afterwards
  default ShadowStatus update(Predicate<ShadowEdit> change) {
    while (true) {
      var edit = new ShadowEdit(status());
      if (!change.test(edit)) {
        return edit.before;
      }
      try {
        return apply(edit.command());
      } catch (RuntimeException failure) {
        if (classify(failure) != Failure.CONFLICT
            || status().getVersion() == edit.before.getVersion()) {
          throw failure;
        }
      }
    }
  }
}
