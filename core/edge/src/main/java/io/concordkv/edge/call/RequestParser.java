package io.concordkv.edge.call;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.base.budget.MemoryAccount;
import io.concordkv.edge.arrival.ReservedRequest;
import io.concordkv.edge.local.ParsedRequest;
import io.concordkv.edge.memory.KeyspaceMemory;
import io.concordkv.edge.memory.MessageWeight;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.edge.wire.NetworkLimits;
import io.concordkv.proto.etcdserverpb.TxnRequest;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.function.Supplier;

/// Parses requests. Requests that are too large or malformed are refused with the status of a
/// server written in Go.
///
/// Strings in the message share the received array: they are not copied.
public final class RequestParser<Q> implements MethodDescriptor.Marshaller<ReceivedMessage<Q>> {
  private static final Status MALFORMED =
      Status.INTERNAL.withDescription(
          "grpc: error unmarshalling request: proto: cannot parse invalid wire-format data");

  private final Parser<Q> parser;
  private final Supplier<Descriptor> type;
  private final int limitBytes;
  private final MemoryAccount memory;
  private final boolean wholeCall;

  /// @param type is not called before the first request, since descriptors take long to build
  /// @param memory has the reservation of a large message, from before its parsing
  /// @param wholeCall whether a call holds its one request in `memory` until its end
  RequestParser(
      Parser<Q> parser,
      Supplier<Descriptor> type,
      int limitBytes,
      MemoryAccount memory,
      boolean wholeCall) {
    this.wholeCall = wholeCall;
    this.type = type;
    this.memory = memory;
    this.parser = parser;
    this.limitBytes = limitBytes;
  }

  @Override
  public ReceivedMessage<Q> parse(InputStream stream) {
    byte[] bytes;
    try {
      if (stream instanceof KnownLength) {
        int length = stream.available();
        if (length > limitBytes) {
          return tooLarge(length);
        }
        if (stream instanceof ParsedRequest local
            && parser.equals(local.message().getParserForType())) {
          @SuppressWarnings("unchecked") // It has the same parser.
          var message = (Q) local.message();
          return new ReceivedMessage.Message<>(message, length, length);
        }
        bytes = read(stream, length);
      } else {
        bytes = stream.readNBytes(limitBytes + 1);
        if (bytes.length > limitBytes) {
          return tooLarge(bytes.length);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      long weight = MessageWeight.of(bytes, type.get());
      return weight <= KeyspaceMemory.CALL_BYTES
          ? parse(bytes, weight)
          : parseLarge(bytes, weight, stream);
    } catch (MessageWeight.TooDeepException e) {
      return new ReceivedMessage.Refused<>(
          type.get().equals(TxnRequest.getDescriptor())
              ? ErrorStatuses.of(new ConcordException(ErrorCode.TOO_MANY_OPERATIONS))
              : Status.INVALID_ARGUMENT.withDescription("concordkv: " + e.getMessage()));
    } catch (IOException e) {
      return new ReceivedMessage.Refused<>(MALFORMED);
    }
  }

  /// The stream of a network call gives its array away.
  private static byte[] read(InputStream stream, int length) throws IOException {
    if (stream instanceof ByteArrayInputStream whole) {
      return whole.readAllBytes();
    }
    var bytes = new byte[length];
    int _ = stream.readNBytes(bytes, 0, length);
    return bytes;
  }

  private ReceivedMessage<Q> parseLarge(byte[] bytes, long weight, InputStream source)
      throws IOException {
    var reserved = memory.open();
    if (!(source instanceof ReservedRequest arrived)) {
      try (reserved) {
        return reserved.tryAdd(weight) ? parse(bytes, weight) : refused(weight);
      }
    } else if (memory.exceedsRealMemory(weight) || !reserved.tryAdd(weight - bytes.length)) {
      return refused(weight);
    }
    reserved.charge(bytes.length);
    arrived.replaceReservation(reserved, wholeCall);
    return parse(bytes, wholeCall ? 0 : weight);
  }

  private ReceivedMessage<Q> parse(byte[] bytes, long memoryBytes) throws IOException {
    var input = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    input.enableAliasing(true);
    input.setRecursionLimit(NetworkLimits.MESSAGE_DEPTH);
    var message = parser.parseFrom(input, ExtensionRegistryLite.getEmptyRegistry());
    input.checkLastTagWas(0);
    return new ReceivedMessage.Message<>(message, bytes.length, memoryBytes);
  }

  private ReceivedMessage<Q> refused(long weight) {
    return new ReceivedMessage.Refused<>(ErrorStatuses.of(memory.refusal(weight)));
  }

  private ReceivedMessage<Q> tooLarge(int length) {
    return new ReceivedMessage.Refused<>(
        Status.RESOURCE_EXHAUSTED.withDescription(
            "grpc: received message larger than max (" + length + " vs. " + limitBytes + ")"));
  }

  /// Unsupported: a server sends no requests.
  @Override
  public InputStream stream(ReceivedMessage<Q> value) {
    throw new UnsupportedOperationException();
  }
}
