package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.cli.programs.Ran;
import io.concordkv.cli.programs.ServerUnderTest;
import io.concordkv.transport.LoopbackPorts;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollDomainDatagramChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.unix.DomainDatagramPacket;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The behaviour of a server towards a service manager: notifications, signals and exit status.
final class SystemdIT {
  private static final long LIMIT_SECONDS = 60;

  private static Process server(Path directory, String notifySocket, String... before)
      throws IOException {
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
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().put("NOTIFY_SOCKET", notifySocket);
    return builder.start();
  }

  private static String awaitReady(Process server) throws IOException {
    var said = new StringBuilder();
    var lines = server.inputReader();
    for (var line = lines.readLine(); line != null; line = lines.readLine()) {
      said.append(line).append('\n');
      if (line.contains("ready to serve client requests")) {
        return said.toString();
      }
    }
    throw new AssertionError("the server ended:\n" + said);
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

  private static void checkNotifications(String name, Path directory)
      throws IOException, InterruptedException {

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
      var server = server(directory, name);
      try {
        assertThat(told.poll(LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("READY=1");
        server.destroy();
        assertThat(told.poll(LIMIT_SECONDS, TimeUnit.SECONDS)).isEqualTo("STOPPING=1");
      } finally {
        server.destroyForcibly();
        socket.close().sync();
      }
    }
  }

  @Tag("long")
  @Test
  void a_missing_socket_is_ignored(@TempDir Path directory)
      throws IOException, InterruptedException {
    var server = server(directory, directory.resolve("none").toString());
    try {
      awaitReady(server);
      server.destroy();
      assertThat(server.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)).isTrue();
      assertThat(server.exitValue()).isEqualTo(143);
    } finally {
      server.destroyForcibly();
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"HUP, 129", "INT, 130", "TERM, 143"})
  void a_signal_stops_the_server(String signal, int exit, @TempDir Path directory)
      throws IOException, InterruptedException {
    // The tests may run in the background of a shell, which ignores some signals there.
    var server = server(directory, "", "env", "--default-signal");
    try {
      awaitReady(server);
      kill(signal, server.pid());
      var rest = new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(rest).contains("\"caller\":\"RunningServer\",\"msg\":\"stopped\"");
      assertThat(server.waitFor()).isEqualTo(exit);
    } finally {
      server.destroyForcibly();
    }
  }

  /// systemd counts the exit code 143 as a failure, and death by SIGTERM as success. A shell
  /// reports 143 for both, but says "Terminated" only for the second.
  @Test
  void a_stopped_server_ends_by_the_signal(@TempDir Path directory) throws IOException {
    var server = server(directory, "", "sh", "-c", "\"$@\"; echo \"exit $?\"", "sh");
    try {
      awaitReady(server);
      server.children().forEach(child -> kill("TERM", child.pid()));
      var rest = new String(server.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      assertThat(rest)
          .contains("\"caller\":\"RunningServer\",\"msg\":\"stopped\"", "Terminated", "exit 143");
    } finally {
      server.descendants().forEach(ProcessHandle::destroyForcibly);
    }
  }

  private static void kill(String signal, long process) {
    Ran.program(Map.of(), "", List.of("kill", "-" + signal, Long.toString(process))).succeeded();
  }
}
