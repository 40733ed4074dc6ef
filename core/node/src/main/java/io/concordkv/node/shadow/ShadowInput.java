package io.concordkv.node.shadow;

import io.concordkv.base.Bytes;
import io.concordkv.base.ErrorCode;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.node.auth.AuthCopy;
import io.concordkv.node.auth.AuthUser;
import io.concordkv.node.command.ShadowCommand;
import io.concordkv.node.command.ShadowMode;
import io.concordkv.node.journal.CopyErrors;
import java.util.List;

/// Checks a [ShadowCommand] from outside the cluster. Every replica applies it, so a command that
/// passes must not be able to break an invariant of the store.
public final class ShadowInput {
  private static final long MAX_REVISION = Long.MAX_VALUE / 4;

  /// Limit of the deletions of ranges and leases in one command. Each can take a millisecond.
  public static final int MAX_LARGE_CHANGES = 1024;

  private ShadowInput() {}

  /// Any thread may call it.
  ///
  /// @throws ConcordException if `encoded` is not a valid command
  public static ShadowCommand decode(Bytes encoded) {
    var command = CopyErrors.decode(encoded, ShadowCommand::read);
    switch (command) {
      case ShadowCommand.Update update -> {
        require(update.report().length() <= ShadowCommand.MAX_REPORT_BYTES, "a report is too long");
        require(
            !update.report().isEmpty() || update.mode() == ShadowMode.OPEN,
            "a keyspace without a shadow is open");
      }
      case ShadowCommand.Clear _ -> {}
      case ShadowCommand.Load load -> check(load);
      case ShadowCommand.Replay replay -> check(replay.changes());
      case ShadowCommand.SetLeases leases ->
          leases.existing().forEach(lease -> checkLease(lease.id(), lease.ttlSeconds()));
      case ShadowCommand.SetUsers(_, var users) -> check(users);
    }
    return command;
  }

  private static void check(ShadowCommand.Load load) {
    long revision = 1;
    int sub = -1;
    for (var version : load.versions()) {
      var pair = version.pair();
      long main = pair.modRevision();
      require(
          version.sub() >= 0 && version.sub() < Integer.MAX_VALUE && main <= MAX_REVISION,
          "a revision is out of range");
      require(
          main > revision || (main == revision && version.sub() > sub),
          "versions are out of order");
      require(!pair.key().isEmpty(), "a key is empty");
      require(
          version.tombstone() || (pair.createRevision() > 0 && pair.version() > 0),
          "a key has no version");
      revision = main;
      sub = version.sub();
    }
    require(
        load.compactRevision() >= 0
            && load.compactRevision() <= load.endRevision()
            && load.endRevision() <= MAX_REVISION,
        "the end of a base is out of range");
  }

  private static void check(List<Mutation> changes) {
    int large = 0;
    for (var change : changes) {
      if (change instanceof Mutation.GrantLease(var id, var ttlSeconds)) {
        checkLease(id, ttlSeconds);
      } else if (change instanceof Operation.GuardedCommit commit) {
        require(commit.compares().isEmpty() && commit.failure().isEmpty(), "a change has a guard");
      }
      large += change instanceof Mutation.RevokeLease ? 1 : 0;
      for (var operation : ShadowCommand.operations(change)) {
        boolean plain =
            switch (operation) {
              case Operation.Put put ->
                  !(put.key().isEmpty()
                      || put.previous()
                      || put.ignoreValue()
                      || put.ignoreLease());
              case Operation.DeleteRange(var span, var previous) -> {
                large += span.single() ? 0 : 1;
                yield !span.key().isEmpty() && !previous;
              }
              case Operation.Range _, Operation.GuardedCommit _ -> false;
            };
        require(plain, "a change is not a plain put or deletion");
      }
    }
    require(large <= MAX_LARGE_CHANGES, "there are too many deletions of ranges");
  }

  private static void checkLease(long id, long ttlSeconds) {
    require(
        id != 0 && ttlSeconds > 0 && ttlSeconds <= ShadowCommand.UNKNOWN_TTL_SECONDS,
        "a lease is out of range");
  }

  private static void check(AuthCopy users) {
    require(
        users.revision() >= 0 && users.revision() <= MAX_REVISION, "the users have no revision");
    require(
        users.deleted().isEmpty()
            && users.roles().stream().allMatch(role -> role.sharded().isEmpty())
            && users.users().stream().allMatch(user -> user.logins().isEmpty()),
        "the users are not those of an etcd");
    require(
        !users.enabled()
            || users.users().stream()
                .anyMatch(user -> user.name().equals(AuthUser.ROOT) && user.isRoot()),
        "authentication needs the user root");
  }

  private static void require(boolean holds, String otherwise) {
    if (!holds) {
      throw CopyErrors.of(ErrorCode.BAD_JOURNAL_CALL, otherwise);
    }
  }
}
