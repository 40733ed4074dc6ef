package io.concordkv.cli.maintenance;

import io.concordkv.client.ClientException;
import io.concordkv.client.Endpoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The response of one endpoint, or its failure.
///
/// @param nanos time until the response or the failure
record EndpointReply<A>(
    Endpoint endpoint, @Nullable A answer, @Nullable ClientException failure, long nanos) {
  /// Asks all endpoints at the same time. The result has their order.
  static <A> List<EndpointReply<A>> ofAll(
      List<Endpoint> endpoints, Function<Endpoint, A> question) {
    var questions = new ArrayList<CompletableFuture<EndpointReply<A>>>();
    for (var endpoint : endpoints) {
      var reply = new CompletableFuture<EndpointReply<A>>();
      Thread.ofVirtual().start(() -> complete(reply, endpoint, question));
      questions.add(reply);
    }
    return questions.stream().map(CompletableFuture::join).toList();
  }

  private static <A> void complete(
      CompletableFuture<EndpointReply<A>> reply,
      Endpoint endpoint,
      Function<Endpoint, A> question) {
    try {
      reply.complete(of(endpoint, question));
    } catch (RuntimeException e) {
      reply.completeExceptionally(e);
    }
  }

  static <A> EndpointReply<A> of(Endpoint endpoint, Function<Endpoint, A> question) {
    long begun = System.nanoTime();
    try {
      return new EndpointReply<>(
          endpoint, question.apply(endpoint), null, System.nanoTime() - begun);
    } catch (ClientException e) {
      return new EndpointReply<>(endpoint, null, e, System.nanoTime() - begun);
    }
  }

  /// The response of a reply without a failure.
  A value() {
    return Objects.requireNonNull(answer);
  }

  String reason() {
    return failure == null ? "" : String.valueOf(failure.getMessage());
  }
}
