package io.concordkv.inspection.leases;

import static io.concordkv.edge.auth.CallPermission.LATEST_ROOT;

import io.concordkv.base.ConcordException;
import io.concordkv.edge.call.ServiceBuilder;
import io.concordkv.edge.call.UnaryCall;
import io.concordkv.edge.spec.MethodScope;
import io.concordkv.edge.spec.MethodSpec;
import io.concordkv.edge.spec.MethodTrait;
import io.concordkv.edge.wire.AnswerHeaders;
import io.concordkv.edge.wire.ByteStrings;
import io.concordkv.edge.wire.ErrorStatuses;
import io.concordkv.inspection.InspectedKeyspace;
import io.concordkv.inspection.InspectionCalls;
import io.concordkv.mvcc.lease.LeasePage;
import io.concordkv.node.EtcdStore;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.requests.NodeLoop;
import io.concordkv.proto.v1.InspectionGrpc;
import io.concordkv.proto.v1.LeaseDescription;
import io.concordkv.proto.v1.ListLeasesRequest;
import io.concordkv.proto.v1.ListLeasesResponse;
import java.util.Objects;

/// Serves `ListLeases`. This member has the leases and their keys; only the leader knows their
/// remaining times. So each row costs one `LeaseTimeToLive`, which a leader of any release
/// responds.
public final class LeaseCalls implements InspectionCalls {
  private static final MethodSpec<ListLeasesRequest, ListLeasesResponse> LIST =
      MethodSpec.reads(InspectionGrpc.getListLeasesMethod(), LATEST_ROOT)
          .in(MethodScope.SHARD)
          .that(MethodTrait.CHARGED);

  private static final int MAX_LEASES = 1000;

  /// Renewals share the limit of open questions to the leader, so a page takes only a small part.
  private static final int OPEN_QUESTIONS = 50;

  /// Estimated memory of a row, and of its reference to a key.
  private static final int ROW_BYTES = 512;

  private static final int KEY_BYTES = 16;

  private final NodeLoop loop;

  public LeaseCalls(NodeLoop loop) {
    this.loop = loop;
  }

  @Override
  public void bind(ServiceBuilder service, InspectedKeyspace keyspace) {
    if (keyspace.replica() != null) {
      service.unary(LIST, (request, call) -> list(keyspace, request, call));
    }
  }

  private void list(
      InspectedKeyspace keyspace, ListLeasesRequest request, UnaryCall<ListLeasesResponse> call) {
    var store = Objects.requireNonNull(keyspace.replica());
    int limit = request.getLimit();
    var query =
        new LeasePage.Query(
            request.getFromId(),
            limit <= 0 || limit > MAX_LEASES ? MAX_LEASES : limit,
            request.getKeyLimit() < 0 ? LeasePage.MAX_KEYS : request.getKeyLimit(),
            request.getOnlyLocks());
    // The check of the permission has waited for all acknowledged changes.
    call.attemptOnLoop(
        loop,
        () -> {
          var state = store.stateMachine().store();
          var page = new Answer<>(store.header(state.revision()), state.leases(query));
          long bytes = 0;
          for (var row : page.value().rows()) {
            bytes += ROW_BYTES + (long) KEY_BYTES * (row.keys().size() + row.lockKeys().size());
          }
          var memory = keyspace.memory().answers().open();
          call.whenSent(memory::close);
          if (memory.tryAdd(bytes)) {
            new RemainingTimes(store, page, call).askNext();
          } else {
            call.fail(ErrorStatuses.of(keyspace.memory().answers().refusal(bytes)));
          }
        });
  }

  /// Asks for the remaining time of each row, and then responds to the call. On the loop.
  private static final class RemainingTimes {
    private final EtcdStore store;
    private final Answer<LeasePage> page;
    private final UnaryCall<ListLeasesResponse> call;
    private final long[] seconds;
    private int asked;
    private int answered;
    private boolean failed;

    RemainingTimes(EtcdStore store, Answer<LeasePage> page, UnaryCall<ListLeasesResponse> call) {
      this.store = store;
      this.page = page;
      this.call = call;
      seconds = new long[page.value().rows().size()];
    }

    void askNext() {
      if (answered == seconds.length) {
        call.answer(response());
        return;
      }
      while (!failed && asked < seconds.length && asked - answered < OPEN_QUESTIONS) {
        int row = asked++;
        long id = page.value().rows().get(row).lease().id();
        store.timeToLive(id, false, call.handle(state -> told(row, state), this::fail));
      }
    }

    private void told(int row, Answer<LeaseState> state) {
      seconds[row] = state.value().ttlSeconds();
      answered++;
      askNext();
    }

    private void fail(ConcordException error) {
      if (!failed) {
        failed = true;
        call.fail(ErrorStatuses.of(error));
      }
    }

    private ListLeasesResponse response() {
      var response =
          ListLeasesResponse.newBuilder()
              .setHeader(AnswerHeaders.of(page.header()))
              .setNextId(page.value().nextId())
              .setTotal(page.value().total());
      for (int i = 0; i < seconds.length; i++) {
        var row = page.value().rows().get(i);
        // Otherwise the lease has ended since the page was read.
        if (seconds[i] >= 0) {
          response.addLeases(
              LeaseDescription.newBuilder()
                  .setId(row.lease().id())
                  .setGrantedSeconds(row.lease().ttlSeconds())
                  .setRemainingSeconds(seconds[i])
                  .setKeyCount(row.keyCount())
                  .addAllKeys(row.keys().stream().map(ByteStrings::of).toList())
                  .addAllLockKeys(row.lockKeys().stream().map(ByteStrings::of).toList()));
        }
      }
      return response.build();
    }
  }
}
