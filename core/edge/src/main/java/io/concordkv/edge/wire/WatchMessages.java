package io.concordkv.edge.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.SharedEvents;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest.FilterType;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event.EventType;
import java.util.List;

/// Converts the messages of the `Watch` service in both directions.
public final class WatchMessages {
  /// The smallest key. It stands for an empty key in a request.
  private static final ByteString FIRST_KEY = ByteString.copyFrom(new byte[1]);

  private WatchMessages() {}

  public static WatchRequest create(WatchCreateRequest request) {
    var key = request.getKey().isEmpty() ? FIRST_KEY : request.getKey();
    return new WatchRequest(
        // Copies, since a watch must not keep its whole message in memory.
        new Span(Bytes.wrap(key.toByteArray()), Bytes.wrap(request.getRangeEnd().toByteArray())),
        request.getStartRevision(),
        request.getWatchId(),
        request.getPrevKv(),
        request.getProgressNotify(),
        request.getFragment(),
        request.getFiltersList().contains(FilterType.NOPUT),
        request.getFiltersList().contains(FilterType.NODELETE));
  }

  /// A copy that does not keep the received message in memory.
  public static WatchCreateRequest detached(WatchCreateRequest request) {
    return request.toBuilder()
        .setKey(ByteString.copyFrom(request.getKey().asReadOnlyByteBuffer()))
        .setRangeEnd(ByteString.copyFrom(request.getRangeEnd().asReadOnlyByteBuffer()))
        .clearFilters()
        .addAllFiltersValue(
            request.getFiltersValueList().stream()
                .filter(each -> FilterType.forNumber(each) != null)
                .distinct()
                .toList())
        .setUnknownFields(UnknownFieldSet.getDefaultInstance())
        .build();
  }

  public static WatchResponse answer(ResponseHeader header, WatchAnswer answer) {
    var response = withoutEvents(header, answer);
    for (var event : answer.events()) {
      response.addEvents(event(event));
    }
    return response.build();
  }

  /// A message with the same bytes as [#answer], only for the network. Events that several watches
  /// get are encoded once, and the message has them as unknown fields. On the loop.
  public static WatchResponse encodedAnswer(ResponseHeader header, WatchAnswer answer) {
    return answer.events() instanceof SharedEvents shared
        ? withoutEvents(header, answer)
            .setUnknownFields(shared.encoded(UnknownFieldSet.class, WatchMessages::encode))
            .build()
        : answer(header, answer);
  }

  private static UnknownFieldSet encode(List<Event> events) {
    var field = UnknownFieldSet.Field.newBuilder();
    events.forEach(event -> field.addLengthDelimited(event(event).toByteString()));
    return UnknownFieldSet.newBuilder()
        .addField(WatchResponse.EVENTS_FIELD_NUMBER, field.build())
        .build();
  }

  private static WatchResponse.Builder withoutEvents(ResponseHeader header, WatchAnswer answer) {
    return WatchResponse.newBuilder()
        .setHeader(header)
        .setWatchId(answer.watchId())
        .setCreated(answer.created())
        .setCanceled(answer.canceled())
        .setCompactRevision(answer.compactRevision())
        .setCancelReason(answer.cancelReason())
        .setFragment(answer.fragment());
  }

  private static io.concordkv.proto.mvccpb.Event event(Event event) {
    var message =
        io.concordkv.proto.mvccpb.Event.newBuilder()
            .setType(
                switch (event.kind()) {
                  case PUT -> EventType.PUT;
                  case DELETE -> EventType.DELETE;
                })
            .setKv(KvAnswers.pair(event.pair()));
    if (event.previous() != null) {
      message.setPrevKv(KvAnswers.pair(event.previous()));
    }
    return message.build();
  }
}
