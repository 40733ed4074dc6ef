package io.concordkv.sim.shadow;

import io.concordkv.proto.etcdserverpb.AlarmMember;
import io.concordkv.proto.etcdserverpb.Member;
import io.concordkv.proto.etcdserverpb.ResponseHeader;
import io.concordkv.shadow.EtcdAccess;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// The etcd clusters as one process reaches them. An address that begins with [#ALIAS] is another
/// name of a machine.
record EtcdNetwork(SimProcess process, List<EtcdModel> clusters, List<String> addresses)
    implements EtcdAccess, EtcdAccess.Calls {
  static final String ALIAS = "alias.";
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private Optional<EtcdModel.Server> listener(String address) {
    return clusters.stream()
        .flatMap(each -> each.members.stream())
        .filter(member -> member.running && member.address().equals(address.replace(ALIAS, "")))
        .findFirst();
  }

  private static String machine(String address) {
    return address.substring(0, address.indexOf(':')).replace(ALIAS, "");
  }

  /// A call that needs a quorum, at the first address that works.
  <T> T call(Function<EtcdModel.Server, T> serve) {
    var address =
        addresses.stream()
            .filter(each ->
                !process.cut.contains(machine(each))
                    && listener(each).filter(EtcdModel.Server::serves).isPresent())
            .findFirst()
            .orElse(addresses.getFirst());
    return process.call(
        machine(address),
        TIMEOUT,
        response -> {
          var member = listener(address);
          if (member.isEmpty()) {
            response.completeExceptionally(new SimProcess.NoResponse(address));
          } else if (member.get().serves()) {
            response.complete(serve.apply(member.get()));
          }
        });
  }

  @Override
  public Sighting probe(String address) {
    try {
      return process.call(
          machine(address),
          TIMEOUT,
          response -> {
            var member = listener(address);
            if (member.isEmpty()) {
              response.complete(Sighting.withoutHeader(address, Reach.REFUSED));
            } else if (member.get().responds()) {
              response.complete(new Sighting(address, Reach.IDENTIFIED, member.get().header()));
            }
          });
    } catch (SimProcess.NoResponse silent) {
      return Sighting.withoutHeader(address, Reach.SILENT);
    }
  }

  @Override
  public List<String> endpoints() {
    return addresses;
  }

  @Override
  public Calls any() {
    return this;
  }

  @Override
  public Calls at(String address) {
    return new EtcdNetwork(process, clusters, List.of(address));
  }

  @Override
  public ResponseHeader header() {
    return call(EtcdModel.Server::header);
  }

  @Override
  public String version() {
    return call(member -> "3." + member.cluster().minor + ".0");
  }

  @Override
  public List<Member> members() {
    return call(member ->
        member.cluster().members.stream()
            .map(each ->
                Member.newBuilder()
                    .setID(each.id)
                    .setName(each.machine)
                    .addClientURLs(each.machine + ":" + each.advertisedPort)
                    .build())
            .toList());
  }

  @Override
  public List<AlarmMember> alarms() {
    return call(member -> List.copyOf(member.cluster().alarms));
  }

  @Override
  public long raise(AlarmMember alarm) {
    return setAlarm(alarm, true);
  }

  @Override
  public void disarm(AlarmMember alarm) {
    var _ = setAlarm(alarm, false);
  }

  private long setAlarm(AlarmMember alarm, boolean active) {
    return call(member -> {
      process.log(
          "%s %s %x at %s"
              .formatted(
                  active ? "raises" : "disarms",
                  alarm.getAlarm(),
                  alarm.getMemberID(),
                  member.address()));
      member.cluster().setAlarm(alarm, active);
      return member.cluster().id;
    });
  }

  @Override
  public boolean refusesChanges() {
    return call(EtcdModel.Server::isFenced);
  }

  @Override
  public List<String> roles() {
    return call(member -> List.copyOf(member.cluster().roles));
  }

  @Override
  public void addRole(String name) {
    var _ = call(member -> member.cluster().roles.add(name));
  }

  @Override
  public String usersStamp() {
    return roles().toString();
  }
}
