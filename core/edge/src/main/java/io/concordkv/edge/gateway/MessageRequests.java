package io.concordkv.edge.gateway;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Consumer;

/// Requests that arrive in messages, each of which has one or more of them. One thread adds the
/// messages, another one reads the requests.
public final class MessageRequests {
  /// An empty message marks the end.
  private static final byte[] END = new byte[0];

  private final BlockingQueue<byte[]> messages = new LinkedBlockingQueue<>();
  private final Runnable taken;

  /// @param taken runs when the reader has taken a message. The next one may then arrive.
  public MessageRequests(Runnable taken) {
    this.taken = taken;
  }

  public void add(byte[] message) {
    if (message.length > 0) {
      messages.add(message);
    } else {
      taken.run();
    }
  }

  /// No more messages arrive.
  public void end() {
    messages.add(END);
  }

  /// Returns the reader of the requests. It fails at the end of the messages, so that a call
  /// without any request does not start with an empty one.
  ///
  /// @param admit gets each message before it is parsed, and may throw [ConcordException]
  JsonGateway.Requests reader(RequestRules rules, Consumer<byte[]> admit) {
    return new JsonGateway.Requests() {
      private JsonRequests current = new JsonRequests(END, rules);

      @Override
      public Message next(Descriptor type) throws JsonException {
        while (true) {
          var next = current.next(type);
          if (next != null) {
            return next;
          }
          var message = take();
          admit.accept(message);
          current = new JsonRequests(message, rules);
          taken.run();
        }
      }

      @Override
      public void checkEnd() throws JsonException {
        current.checkEnd();
      }
    };
  }

  private byte[] take() throws JsonException {
    try {
      var message = messages.take();
      if (message.length == 0) {
        messages.add(END);
        throw new ConcordException(ErrorCode.CANCELED);
      }
      return message;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new JsonException("the server stops");
    }
  }
}
