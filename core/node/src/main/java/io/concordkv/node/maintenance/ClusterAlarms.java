package io.concordkv.node.maintenance;

import io.concordkv.base.ErrorCode;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.Reply;
import io.concordkv.node.api.RequestStep;
import io.concordkv.node.command.Alarm;
import io.concordkv.node.command.Command;
import io.concordkv.node.requests.PendingWrites;
import io.concordkv.node.requests.ReadAdmission;
import io.concordkv.node.requests.RequestDispatcher;
import io.concordkv.node.requests.ResponseHeaders;
import io.concordkv.node.shard.ShardStateMachine;
import java.util.List;

/// The alarms of the cluster and the announcement of a downgrade. Any thread may call it.
public final class ClusterAlarms {
  private final RequestDispatcher requests;
  private final ShardStateMachine shard;
  private final ReadAdmission admission;
  private final PendingWrites writes;
  private final ResponseHeaders headers;

  public ClusterAlarms(
      RequestDispatcher requests,
      ShardStateMachine shard,
      ReadAdmission admission,
      PendingWrites writes,
      ResponseHeaders headers) {
    this.requests = requests;
    this.shard = shard;
    this.admission = admission;
    this.writes = writes;
    this.headers = headers;
  }

  /// The active alarms.
  public void list(Reply<Answer<List<Alarm>>> reply) {
    requests.start(
        reply,
        caller ->
            admission.admit(false, caller, () -> headers.answer(caller, shard.notices().alarms())));
  }

  /// Raises an alarm. It stays until someone ends it.
  public void raise(Alarm alarm, Reply<Answer<List<Alarm>>> reply) {
    requests.start(
        reply,
        caller ->
            writes.submit(
                new Command.SetAlarm(true, alarm),
                caller,
                () -> headers.answer(caller, List.of(alarm))));
  }

  /// Ends an alarm. The response is empty if it was not active.
  public void end(Alarm alarm, Reply<Answer<List<Alarm>>> reply) {
    requests.start(
        reply,
        caller ->
            writes.submit(
                new Command.SetAlarm(false, alarm),
                new RequestStep<>(
                    caller,
                    _ -> {},
                    error -> {
                      if (error.code() == ErrorCode.ALARM_NOT_ACTIVE) {
                        headers.answer(caller, List.of());
                      } else {
                        caller.failed(error);
                      }
                    }),
                () -> headers.answer(caller, List.of(alarm))));
  }

  /// Responds with the announced target version of a downgrade, which is empty if none is
  /// announced.
  public void downgradeTarget(Reply<Answer<String>> reply) {
    requests.start(
        reply,
        caller ->
            admission.admit(
                false, caller, () -> headers.answer(caller, shard.notices().downgradeTarget())));
  }

  /// Announces a downgrade to the version `target`, or ends the announcement if that is empty.
  /// Fails with [ErrorCode#DOWNGRADE_IN_PROCESS] if there is one already.
  public void announceDowngrade(String target, Reply<Answer<String>> reply) {
    requests.start(
        reply,
        caller ->
            writes.submit(
                new Command.SetDowngrade(target), caller, () -> headers.answer(caller, target)));
  }
}
