package io.concordkv.client;

import io.concordkv.client.internal.watch.WatchHistory;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.function.Consumer;

/// The methods that read the pages of a scan. gRPC rejects a page above [#MAX_PAGE_BYTES] before it
/// takes memory, and the scan then asks for fewer pairs. A page of one pair has no limit.
final class ScanMethods {
  private static final int MAX_PAGE_BYTES = 32 << 20;

  /// The schema descriptor that marks a method. Only server reflection would read it.
  private record Page(boolean limited, Consumer<String> history) {}

  private ScanMethods() {}

  /// Returns `method`, marked as the read of a page.
  static <Q, A> MethodDescriptor<Q, A> forPage(MethodDescriptor<Q, A> method, RangeRequest page) {
    return forPage(method, page, ignored -> {});
  }

  /// @param history gets the header `concord-history` before the response
  static <Q, A> MethodDescriptor<Q, A> forPage(
      MethodDescriptor<Q, A> method, RangeRequest page, Consumer<String> history) {
    return method.toBuilder().setSchemaDescriptor(new Page(page.getLimit() > 1, history)).build();
  }

  /// Returns `call`, which reports its history if `method` reads a page.
  static <Q, A> ClientCall<Q, A> observe(MethodDescriptor<Q, A> method, ClientCall<Q, A> call) {
    if (!(method.getSchemaDescriptor() instanceof Page page)) {
      return call;
    }
    return new SimpleForwardingClientCall<>(call) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              @Override
              public void onHeaders(Metadata received) {
                page.history().accept(WatchHistory.named(received));
                super.onHeaders(received);
              }
            },
            headers);
      }
    };
  }

  /// Adds the limit to the options if `method` reads a page.
  static CallOptions limit(MethodDescriptor<?, ?> method, CallOptions options) {
    return method.getSchemaDescriptor() instanceof Page page && page.limited()
        ? options.withMaxInboundMessageSize(MAX_PAGE_BYTES)
        : options;
  }
}
