package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The behaviour of a server towards a service manager: notifications, signals and exit status.
final class SystemdIT {
  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static ChildProcess server(Path directory, String notifySocket, String... before) {
    var ports = LoopbackPorts.free(2);
    var command = new ArrayList<>(List.of(before));
    command.addAll(
        ServerUnderTest.command(
            List.of(
                "etcd",
                "--data-dir=" + directory.resolve("data"),
                "--listen-client-urls=http://127.0.0.1:" + ports.get(0),
                "--advertise-client-urls=http://127.0.0.1:" + ports.get(0),
                "--listen-peer-urls=http://127.0.0.1:" + ports.get(1))));
    var builder = new ProcessBuilder(command);
    builder.environment().put("NOTIFY_SOCKET", notifySocket);
    return new ChildProcess(builder, directory.resolve("log"));
  }

  @Test
  void systemd_is_notified_of_start_and_stop(@TempDir Path directory) throws Exception {
    checkNotifications(directory.resolve("a socket").toString(), directory);
  }

  @Tag("long")
  @Test
  void an_abstract_socket_is_notified(@TempDir Path directory) throws Exception {
    checkNotifications("@concord " + directory, directory);
  }

  private static void checkNotifications(String name, Path directory) throws InterruptedException {

    var told = new LinkedBlockingQueue<String>();
    try (var group = new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory())) {
      var socket =
          new Bootstrap()
              .group(group)
              .channel(EpollDomainDatagramChannel.class)
              .handler(
                  new SimpleChannelInboundHandler<DomainDatagramPacket>() {
                    @Override
                    protected void channelRead0(
                        ChannelHandlerContext context, DomainDatagramPacket packet) {
                      told.add(packet.content().toString(StandardCharsets.UTF_8));
                    }
                  })
              .bind(new DomainSocketAddress(name.replaceFirst("^@", "\0")))
              .sync()
              .channel();
      try (var server = server(directory, name)) {
        assertThat(told.poll(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("READY=1");
        server.signal("TERM");
        assertThat(told.poll(LIMIT.toSeconds(), TimeUnit.SECONDS)).isEqualTo("STOPPING=1");
      } finally {
        socket.close().sync();
      }
    }
  }

  @Tag("long")
  @Test
  void a_missing_socket_is_ignored(@TempDir Path directory) {
    try (var server = server(directory, directory.resolve("none").toString())) {
      server.awaitOutput(ServerUnderTest.READY, LIMIT);
      assertThat(server.terminate(LIMIT)).isEqualTo(143);
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"HUP, 129", "INT, 130", "TERM, 143"})
  void a_signal_stops_the_server(String signal, int exit, @TempDir Path directory) {
    // The tests may run in the background of a shell, which ignores some signals there.
    try (var server = server(directory, "", "env", "--default-signal")) {
      server.awaitOutput(ServerUnderTest.READY, LIMIT);
      server.signal(signal);
      assertThat(server.awaitExit(LIMIT)).isEqualTo(exit);
      assertThat(server.output()).contains("\"caller\":\"RunningServer\",\"msg\":\"stopped\"");
    }
  }

  /// systemd counts the exit code 143 as a failure, and death by SIGTERM as success. A shell
  /// reports 143 for both, but says "Terminated" only for the second.
  @Test
  void a_stopped_server_ends_by_the_signal(@TempDir Path directory) {
    var server = server(directory, "", "sh", "-c", "\"$@\"; echo \"exit $?\"", "sh");
    try {
      server.awaitOutput(ServerUnderTest.READY, LIMIT);
      server.handle().children().forEach(ProcessHandle::destroy);
      server.awaitExit(LIMIT);
      assertThat(server.output())
          .contains("\"caller\":\"RunningServer\",\"msg\":\"stopped\"", "Terminated", "exit 143");
    } finally {
      server.handle().descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }
}
