package io.concordkv.cli.shadow;

import io.concordkv.cli.cluster.TestCluster;
import io.concordkv.cli.command.GlobalOptions;
import io.concordkv.cli.programs.Ran;
import io.concordkv.client.ClientOptions;
import io.concordkv.testkit.ChildProcess;
import io.concordkv.transport.LoopbackPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// A real etcd cluster on loopback ports.
final class EtcdProcesses implements AutoCloseable {
  private final String program;
  private final Path directory = TestCluster.fresh("etcd-" + UUID.randomUUID());
  private final List<Integer> ports;
  private final List<String> flags;
  private final String scheme;
  private final ChildProcess[] members;

  EtcdProcesses(String program, int size, String... flags) {
    this.program = program;
    this.flags = List.of(flags);
    scheme =
        this.flags.stream().anyMatch(flag -> flag.startsWith("--cert-file")) ? "https" : "http";
    ports = new ArrayList<>(LoopbackPorts.free(2 * size));
    members = new ChildProcess[size];
  }

  /// The programs in the property `etcd.programs`.
  static List<String> programs() {
    return Arrays.stream(System.getProperty("etcd.programs", "etcd").split(",", -1)).toList();
  }

  EtcdProcesses start() {
    IntStream.range(0, members.length).forEach(this::start);
    return this;
  }

  /// Gives the only member the data of a snapshot.
  void restore(Path snapshot) {
    // Since 3.6, etcd does not start from a directory that the etcdctl of 3.4 has restored.
    var utility = Path.of(program).resolveSibling("etcdutl");
    var version = Ran.program(Map.of(), "", List.of(program, "--version")).succeeded();
    boolean old = version.matches("(?s).*etcd Version: 3\\.[45]\\..*");
    var tool = old && !Files.exists(utility) ? "etcdctl" : utility.toString();
    var command = new ArrayList<>(List.of(tool, "snapshot", "restore", snapshot.toString()));
    command.addAll(identity(0));
    var _ = Ran.program(Map.of("ETCDCTL_API", "3"), "", command).succeeded();
  }

  private List<String> identity(int member) {
    return List.of(
        "--name=e" + member,
        "--data-dir=" + directory.resolve("e" + member),
        "--initial-advertise-peer-urls=" + peerUrl(member),
        IntStream.range(0, members.length)
            .mapToObj(each -> "e" + each + "=" + peerUrl(each))
            .collect(Collectors.joining(",", "--initial-cluster=", "")));
  }

  void start(int member) {
    var command = new ArrayList<>(List.of(program));
    command.addAll(identity(member));
    command.add("--listen-peer-urls=" + peerUrl(member));
    command.add("--listen-client-urls=" + url(member));
    command.add("--advertise-client-urls=" + url(member));
    command.add("--bcrypt-cost=4");
    command.addAll(flags);
    members[member] = new ChildProcess(command, directory.resolve(member + ".log"));
  }

  void kill(int member) {
    if (members[member] != null) {
      members[member].kill();
    }
  }

  /// Restarts all members with their ids, but without data.
  void wipe() throws IOException {
    close();
    Files.createDirectories(directory);
    start();
  }

  /// Restarts a member at another client URL.
  void move(int member) {
    kill(member);
    ports.set(member, LoopbackPorts.free(1).getFirst());
    start(member);
  }

  void signal(int member, String name) {
    members[member].signal(name);
  }

  void killAll() {
    IntStream.range(0, members.length).forEach(this::kill);
  }

  /// The database of a stopped member.
  Path database(int member) {
    return directory.resolve("e" + member + "/member/snap/db");
  }

  private String peerUrl(int member) {
    return "http://127.0.0.1:" + ports.get(members.length + member);
  }

  String url(int member) {
    return scheme + "://127.0.0.1:" + ports.get(member);
  }

  String endpoints() {
    return IntStream.range(0, members.length).mapToObj(this::url).collect(Collectors.joining(","));
  }

  /// Calls wait for a start or an election.
  ClientOptions options() {
    return ClientOptions.of(GlobalOptions.endpoints(endpoints()))
        .withDialTimeout(TestCluster.READY)
        .withCallTimeout(TestCluster.READY);
  }

  @Override
  public void close() throws IOException {
    killAll();
    TestCluster.delete(directory);
  }
}
