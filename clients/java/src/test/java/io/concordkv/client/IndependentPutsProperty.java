package io.concordkv.client;

import static io.concordkv.client.ScriptedMember.bytes;
import static io.concordkv.client.ScriptedMember.header;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// `putAll` has the results of sending the puts one by one, where an unknown outcome stops all
/// later puts of its key.
@Timeout(120)
final class IndependentPutsProperty {
  private static final List<String> KEYS = List.of("a", "b", "c");

  /// The value of a put is its outcome and its revision.
  private static void serve(ScriptedMember.Request<PutRequest, PutResponse> put) {
    var value = put.message().getValue().toStringUtf8().split(" ", -1);
    switch (value[0]) {
      case "rejected" -> put.call().fail(Status.PERMISSION_DENIED, "PERMISSION_DENIED");
      case "unknown" -> put.call().fail(Status.UNKNOWN, "OUTCOME_FORGOTTEN");
      default ->
          put.call()
              .respond(
                  PutResponse.newBuilder().setHeader(header(Long.parseLong(value[1]))).build());
    }
  }

  private static String describe(PutResult result) {
    var failure = result.failure().orElse(null);
    if (failure == null) {
      return "applied " + result.revision();
    }
    if (failure instanceof ClientException.OutcomeUnknown) {
      return "unknown";
    }
    return failure.errorName().equals("PERMISSION_DENIED") ? "rejected" : "unsent";
  }

  @Test
  void the_puts_of_a_key_keep_their_order_and_stop_after_an_unknown_outcome() {
    var method = KVGrpc.getPutMethod();
    var seen = new HashSet<String>();
    try (var member = new ScriptedMember();
        var client = ConcordClient.open(member.options())) {
      member.on(method, IndependentPutsProperty::serve);
      for (int seed : Seeds.upTo(8)) {
        var random = new SplittableRandom(seed);
        var puts = new ArrayList<PutRequest>();
        var sent = new ArrayList<PutRequest>();
        var expected = new ArrayList<String>();
        var stopped = new HashSet<String>();
        // More puts than can be in flight.
        for (int revision = 1; revision <= 40; revision++) {
          var key = KEYS.get(random.nextInt(KEYS.size()));
          int drawn = random.nextInt(12);
          var outcome = drawn == 0 ? "unknown" : drawn < 3 ? "rejected" : "applied";
          var value = outcome + " " + revision;
          var put = PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)).build();
          puts.add(put);
          if (stopped.contains(key)) {
            expected.add("unsent");
          } else {
            sent.add(put);
            expected.add(drawn < 3 ? outcome : value);
          }
          if (drawn == 0) {
            stopped.add(key);
          }
        }
        int earlier = member.received(method).size();
        assertThat(
                catchThrowableOfType(
                        ClientException.PutsFailed.class, () -> client.kv().putAll(puts))
                    .results())
            .map(IndependentPutsProperty::describe)
            .as("seed %d", seed)
            .isEqualTo(expected);
        var byKey = Collectors.groupingBy(PutRequest::getKey);
        assertThat(member.received(method).stream().skip(earlier).collect(byKey))
            .as("seed %d", seed)
            .isEqualTo(sent.stream().collect(byKey));
        seen.addAll(expected);
      }
      assertThat(seen).contains("applied 40", "rejected", "unknown", "unsent");

      var failed =
          catchThrowableOfType(
              ClientException.PutsFailed.class,
              () -> client.kv().putAll(Map.of("a", "rejected 1", "b", "applied 2")));
      assertThat(failed).hasMessageStartingWith("1 of 2 puts have failed");
      assertThat(failed.errorName()).isEqualTo("PERMISSION_DENIED");
      var results = failed.resultsByKey();
      assertThat(results)
          .extractingByKey("a")
          .extracting(IndependentPutsProperty::describe)
          .isEqualTo("rejected");
      assertThat(results).containsEntry("b", new PutResult(2, Optional.empty()));
    }
  }
}
