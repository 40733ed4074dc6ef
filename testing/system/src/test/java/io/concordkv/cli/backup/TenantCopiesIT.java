package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.concordkv.base.codec.ByteWriter;
import io.concordkv.proto.v1.JournalRequest;
import io.concordkv.proto.v1.JournalsGrpc;
import io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A tenant with authentication, in a cluster that has none at first.
final class TenantCopiesIT {
  private static final String ROOT = "--user=root:r ";

  @TempDir Path directory;

  @Test
  void only_the_root_of_the_cluster_copies_a_tenant_and_the_audit_log_names_it()
      throws IOException {
    var saved = directory.resolve("saved");
    var audit = directory.resolve("audit");
    var key = Files.writeString(directory.resolve("key"), "s".repeat(32));
    try (var member =
        new SingleMember(
            directory.resolve("data"),
            "--audit-log-dir=" + audit,
            "--auth-token=jwt,sign-method=HS256,priv-key=" + key)) {
      List.of(
              "keyspace create team",
              "keyspace create open",
              "backup save --yes " + saved,
              "--keyspace=team user add root:t",
              "--keyspace=team auth enable")
          .forEach(member::ok);
      for (var command :
          List.of(
              "backup save --yes " + saved,
              "backup schedule t --yes",
              "backup restore --keyspace=team --replace " + saved,
              "backup restore --keyspace=team --as=copy " + saved,
              "backup restore --keyspace=open --as=team --replace --users=saved " + saved,
              "standby follow other --discard",
              "standby lost",
              "standby verify")) {
        assertThat(member.refused(command)).as(command).contains("team has its own authentication");
      }
      refusesEachRead(member, member.client.keyspaces().describe("team").getShards(0).getId());
      member.ok("backup restore --keyspace=open --replace", saved);

      member.ok("backup save --skip-keyspace=team", directory.resolve("part"));
      member.ok("--keyspace=team --user=root:t index create i --prefix=a --keyword=k");
      assertThat(member.refused("backup save --skip-keyspace=team", saved))
          .contains("its own authentication");

      member.ok("user add root:r");
      member.ok("auth enable");
      member.ok(ROOT + "backup restore --keyspace=team --replace", saved);
      member.ok(ROOT + "backup save", saved);
      member.ok(ROOT + "keyspace drop team");
      member.ok(ROOT + "backup restore --keyspace=team", saved);
      assertThat(member.refused("--keyspace=team get k")).contains("user name is empty");
      var signed = "--auth-jwt-token=" + member.client.auth().login("root", "r");
      member.ok("get k", signed);
      member.ok(ROOT + "backup restore --keyspace=default --replace", saved);
      assertThat(member.refused("get k", signed)).contains("invalid auth token");

      assertThat(member.run(ROOT + "series create m").err()).contains("The keyspace is closed");
      member.ok(ROOT + "series create own --root-password=o");
      assertThat(member.refused("series append own up 1")).contains("user name is empty");
      assertThat(member.refused("series append m up 1")).contains("closed");
    }
    assertThat(Files.readString(audit.resolve("audit-%020d.jsonl".formatted(1))))
        .contains(
            Stream.of("OPEN", "STAGE", "PROMOTE")
                .map(call -> call + "\",\"keyspaces\":\"team\"")
                .toList());
  }

  private static void refusesEachRead(SingleMember member, long shard) {
    var channel = NettyChannelBuilder.forTarget(member.address(0)).usePlaintext().build();
    var payload =
        ByteString.copyFrom(new ByteWriter().u64(0).varint(shard).varint(0).finish().toArray());
    try {
      for (var call : List.of("BASE", "HASH", "CONTENT_HASH")) {
        var request = JournalRequest.newBuilder().setCall(call).setPayload(payload).build();
        assertThatThrownBy(() -> JournalsGrpc.newBlockingStub(channel).read(request))
            .hasMessageContaining("team has its own authentication");
      }
    } finally {
      channel.shutdownNow();
    }
  }
}
