package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.proto.etcdserverpb.KVGrpc;
import io.concordkv.proto.etcdserverpb.PutRequest;
import io.concordkv.proto.etcdserverpb.PutResponse;
import io.concordkv.proto.etcdserverpb.RangeRequest;
import io.concordkv.proto.etcdserverpb.WatchCreateRequest;
import io.concordkv.proto.etcdserverpb.WatchGrpc;
import io.concordkv.proto.etcdserverpb.WatchRequest;
import io.concordkv.proto.etcdserverpb.WatchResponse;
import io.concordkv.proto.mvccpb.Event;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.BlockingClientCall;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// From four cores on, the loop and the connections have threads of their own, and responses pass
/// between them.
final class ManyCoresIT {
  private static final int PUTS = 600;
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  @Test
  void concurrent_puts_get_their_own_responses_and_watches_get_each_event(@TempDir Path directory)
      throws Exception {
    var launcher = directory.resolve("launcher");
    Files.writeString(
        launcher,
        """
        #!/bin/sh
        export CONCORD_JAVA_OPTS="$CONCORD_JAVA_OPTS -XX:ActiveProcessorCount=8"
        exec '%s' "$@"
        """
            .formatted(ServerUnderTest.LAUNCHER));
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    try (var cluster = TestCluster.in(directory, 1).withProcesses().withLauncher(launcher)) {
      cluster.found();
      var channel =
          Grpc.newChannelBuilder(cluster.address(0), InsecureChannelCredentials.create()).build();
      try {
        check(channel);
      } finally {
        channel.shutdownNow();
      }
    }
  }

  private static void check(ManagedChannel channel) throws Exception {
    var plain = List.of(watch(channel, false), watch(channel, false));
    var previous = List.of(watch(channel, true), watch(channel, true));
    var keys = KVGrpc.newFutureStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
    var puts = new ArrayList<Future<PutResponse>>();
    for (int i = 0; i < PUTS; i++) {
      puts.add(keys.put(PutRequest.newBuilder().setKey(KEY).setValue(value(i)).build()));
    }
    var written = new TreeMap<Long, ByteString>();
    for (int i = 0; i < PUTS; i++) {
      written.put(puts.get(i).get().getHeader().getRevision(), value(i));
    }
    var values = List.copyOf(written.values());

    assertThat(values).hasSize(PUTS);
    assertThat(keys.range(RangeRequest.newBuilder().setKey(KEY).build()).get().getKvs(0).getValue())
        .isEqualTo(values.getLast());
    for (var watch : plain) {
      var events = events(watch);
      assertThat(events).extracting(event -> event.getKv().getValue()).isEqualTo(values);
      assertThat(events).noneMatch(Event::hasPrevKv);
    }
    for (var watch : previous) {
      assertThat(events(watch).subList(1, PUTS))
          .extracting(event -> event.getPrevKv().getValue())
          .isEqualTo(values.subList(0, PUTS - 1));
    }
  }

  private static ByteString value(int number) {
    return ByteString.copyFromUtf8("v" + number);
  }

  private static BlockingClientCall<WatchRequest, WatchResponse> watch(
      ManagedChannel channel, boolean previous) throws Exception {
    var call = WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(1, TimeUnit.MINUTES).watch();
    var create = WatchCreateRequest.newBuilder().setKey(KEY).setPrevKv(previous);
    assertThat(call.write(WatchRequest.newBuilder().setCreateRequest(create).build())).isTrue();
    assertThat(call.read().getCreated()).isTrue();
    return call;
  }

  private static List<Event> events(BlockingClientCall<WatchRequest, WatchResponse> watch)
      throws Exception {
    var events = new ArrayList<Event>();
    while (events.size() < PUTS) {
      events.addAll(watch.read().getEventsList());
    }
    return events;
  }
}
