package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.proto.v1.CommitRequest;
import io.concordkv.proto.v1.CommitResponse;
import io.concordkv.proto.v1.StoreGrpc;
import io.grpc.BindableService;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/// The responses to an add that a cluster gives only after failures, or in other releases.
final class SingleAddTest {
  private static final CommitResponse FAILED = CommitResponse.getDefaultInstance();
  private static final CommitResponse COMMITTED =
      CommitResponse.newBuilder().setCommitted(true).build();

  private final List<CommitRequest> commits = new CopyOnWriteArrayList<>();

  /// Returns a service that gives these responses, and then repeats the last one.
  private BindableService responding(CommitResponse... responses) {
    return new StoreGrpc.StoreImplBase() {
      @Override
      public void commit(CommitRequest request, StreamObserver<CommitResponse> observer) {
        commits.add(request);
        observer.onNext(responses[Math.min(commits.size(), responses.length) - 1]);
        observer.onCompleted();
      }
    };
  }

  private static long add(BindableService... services) {
    try (var member = new TestMember(0, services);
        var client =
            ConcordClient.open(
                ClientOptions.of(member.endpoint()).withCallTimeout(Duration.ofMinutes(1)))) {
      return client.kv().add("k", 1);
    }
  }

  @Test
  void a_failed_commit_is_sent_again_with_a_new_key() {
    assertThat(add(responding(FAILED, COMMITTED.toBuilder().setSum(0).build()))).isZero();
    assertThat(commits).map(CommitRequest::getIdempotencyKey).hasSize(2).doesNotHaveDuplicates();
  }

  @Test
  void the_attempts_are_limited() {
    assertThatThrownBy(() -> add(responding(FAILED)))
        .isInstanceOf(ClientException.Rejected.class)
        .hasMessageContaining("each of 10 attempts");
  }

  @Test
  void an_add_without_its_sum_is_not_repeated() {
    assertThatThrownBy(() -> add(responding(COMMITTED)))
        .isInstanceOf(ClientException.OutcomeUnknown.class)
        .hasMessageContaining("the add was applied");
    assertThat(commits).hasSize(1);
  }

  @Test
  void a_server_without_the_service_is_named_as_the_reason() {
    assertThatThrownBy(SingleAddTest::add)
        .isInstanceOfSatisfying(
            ClientException.Rejected.class, refused -> assertThat(refused.isUnsupported()).isTrue())
        .hasMessageContaining("needs ConcordKV");
  }
}
