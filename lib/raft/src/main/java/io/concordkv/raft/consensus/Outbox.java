package io.concordkv.raft.consensus;

import io.concordkv.raft.Message;
import io.concordkv.raft.ReadState;
import java.util.ArrayList;
import java.util.List;

/// The messages and read responds for the next Ready.
final class Outbox {
  private final List<Message> messages = new ArrayList<>(2);
  private final List<Message> messagesAfterPersist = new ArrayList<>(2);
  private final List<ReadState> readStates = new ArrayList<>(2);

  /// Sends the message at once.
  void send(Message message) {
    messages.add(message);
  }

  /// Sends the message once everything handed out before it is durable, because it acknowledges
  /// that state.
  void promise(Message message) {
    messagesAfterPersist.add(message);
  }

  void answer(long token, long index) {
    readStates.add(new ReadState(token, index));
  }

  boolean isEmpty() {
    return messages.isEmpty() && messagesAfterPersist.isEmpty() && readStates.isEmpty();
  }

  List<Message> messages() {
    return messages;
  }

  List<Message> messagesAfterPersist() {
    return messagesAfterPersist;
  }

  List<ReadState> readStates() {
    return readStates;
  }

  void clear() {
    messages.clear();
    messagesAfterPersist.clear();
    readStates.clear();
  }
}
