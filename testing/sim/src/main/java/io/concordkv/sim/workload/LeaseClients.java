package io.concordkv.sim.workload;

import io.concordkv.base.Bytes;
import io.concordkv.base.ConcordException;
import io.concordkv.mvcc.Mutation;
import io.concordkv.mvcc.Operation;
import io.concordkv.mvcc.Result;
import io.concordkv.node.Node;
import io.concordkv.node.api.Answer;
import io.concordkv.node.api.LeaseState;
import io.concordkv.node.api.Reply;
import io.concordkv.sim.check.LeaseCheck;
import io.concordkv.sim.cluster.SimNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/// Clients with leases. Each client grants a lease, attaches keys to it, and may renew or revoke
/// it. Some leases are renewed all the time, by a client that changes between members.
final class LeaseClients {
  static final Bytes PREFIX = Bytes.of("lease/");

  private static final int MAX_KEYS = 3;
  private static final int MAX_KEPT = 2;

  /// Maximum number of granted leases that are remembered.
  private static final int MAX_KNOWN = 30;

  private final SimClients world;
  private final LeaseCheck check;
  private final List<Held> known = new ArrayList<>();
  private int kept;
  private long lastId = 1000;

  private record Held(long id, long ttlSeconds) {}

  LeaseClients(SimClients world, LeaseCheck check) {
    this.world = world;
    this.check = check;
  }

  /// Returns the id of a lease that may exist, 0, or an id that was never granted.
  long some(SplittableRandom chance) {
    int draw = chance.nextInt(8);
    return draw == 0 ? 7 : draw == 1 || known.isEmpty() ? 0 : held(chance).id;
  }

  private Held held(SplittableRandom chance) {
    int recent = Math.min(known.size(), 6);
    return chance.nextBoolean()
        ? known.get(known.size() - 1 - chance.nextInt(recent))
        : known.get(chance.nextInt(known.size()));
  }

  /// Sends one lease request, and runs `done` if the node responds.
  void act(SimNode member, Node node, SplittableRandom chance, Runnable done) {
    switch (known.isEmpty() ? 0 : chance.nextInt(12)) {
      case 0, 1, 2 -> grant(member, node, chance, done);
      case 3 -> revoke(member, node, held(chance), chance, done);
      case 4, 5, 6, 7 -> keepAlive(node, held(chance).id, world.users().sender(), done);
      case 8 -> list(node, done);
      default -> timeToLive(node, held(chance).id, chance.nextBoolean(), done);
    }
  }

  private void grant(SimNode member, Node node, SplittableRandom chance, Runnable done) {
    // The server would extend a shorter time to live.
    long seconds = Math.max(2L + chance.nextInt(6), world.minLeaseSeconds());
    boolean picked = chance.nextInt(4) == 0;
    long id = picked ? 0 : ++lastId;
    var ask =
        picked
            ? world.writes().askGrant(seconds, member.id())
            : world.writes().ask(new Mutation.GrantLease(id, seconds), member.id());
    node.defaultShard()
        .grantLease(
            id,
            seconds,
            world.answers(
                ask,
                answer -> {
                  var granted = (Result.Granted) answer.value();
                  var held = new Held(granted.id(), granted.ttlSeconds());
                  known.add(held);
                  if (known.size() > MAX_KNOWN) {
                    known.removeFirst();
                  }
                  attach(member, node, held, chance);
                  if (kept < MAX_KEPT && chance.nextInt(3) == 0) {
                    kept++;
                    keep(held, chance);
                  }
                  done.run();
                },
                _ -> done.run()));
  }

  private void attach(SimNode member, Node node, Held held, SplittableRandom chance) {
    for (int i = 1 + chance.nextInt(MAX_KEYS); i > 0; i--) {
      var key = PREFIX.plus(Bytes.of(held.id + "/" + i));
      var value = Bytes.of(Long.toString(world.freshValue()));
      var put = new Operation.Put(key, value, held.id, false, false, false);
      var ask = world.writes().ask(put, member.id());
      node.defaultShard()
          .write(put, world.answers(ask, _ -> renewElsewhere(held, chance), _ -> {}));
    }
  }

  /// A user renews a lease right after it got another key, at a member that may not know the key.
  private void renewElsewhere(Held held, SplittableRandom chance) {
    var by = world.users().sender();
    var up = by.user() == null ? List.<SimNode>of() : world.up();
    var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
    if (node != null) {
      keepAlive(node, held.id, by, () -> {});
    }
  }

  /// Renews a lease three times per time to live, each time at a random member. Ends when the
  /// clients stop or the lease is forgotten.
  private void keep(Held held, SplittableRandom chance) {
    world.after(
        Duration.ofSeconds(held.ttlSeconds).toNanos() / 3,
        () -> {
          var up = world.up();
          var node = up.isEmpty() ? null : up.get(chance.nextInt(up.size())).up();
          if (!world.stopped() && known.contains(held)) {
            if (node != null) {
              keepAlive(node, held.id, RequestSender.ROOT, () -> {});
            }
            keep(held, chance);
          } else {
            kept--;
          }
        });
  }

  /// Revokes a lease and immediately checks at up to three members that it is gone.
  private void revoke(
      SimNode member, Node node, Held held, SplittableRandom chance, Runnable done) {
    check.revoking(held.id);
    var revoke = new Mutation.RevokeLease(held.id);
    var ask = world.writes().ask(revoke, member.id());
    var by = world.users().sender();
    var reply =
        world.answers(
            ask,
            _ -> {
              var up = world.up();
              for (int i = chance.nextInt(4); i > 0 && !up.isEmpty(); i--) {
                var other = up.get(chance.nextInt(up.size())).up();
                if (other != null) {
                  keepAlive(other, held.id, RequestSender.ROOT, () -> {});
                }
              }
              done.run();
            },
            _ -> done.run());
    node.defaultShard().write(revoke, world.users().change(by, revoke, reply));
  }

  private void keepAlive(Node node, long lease, RequestSender by, Runnable done) {
    var ask = check.ask(lease, world.told());
    node.defaultShard()
        .keepAlive(
            lease,
            world
                .users()
                .lease(
                    by,
                    node,
                    lease,
                    true,
                    Reply.from(
                        (Answer<Long> answer) -> {
                          world.later(() -> check.renewed(ask, answer.value()));
                          done.run();
                        },
                        (ConcordException _) -> done.run())));
  }

  private void timeToLive(Node node, long lease, boolean keys, Runnable done) {
    var ask = check.ask(lease, world.told());
    node.defaultShard()
        .timeToLive(
            lease,
            keys,
            world
                .users()
                .lease(
                    keys ? world.users().sender() : RequestSender.ROOT,
                    node,
                    lease,
                    false,
                    Reply.from(
                        (Answer<LeaseState> answer) -> {
                          long revision = answer.header().revision();
                          world.later(() -> check.told(ask, revision, answer.value(), keys));
                          done.run();
                        },
                        (ConcordException _) -> done.run())));
  }

  private void list(Node node, Runnable done) {
    long from = node.defaultShard().stateMachine().applied().last().index();
    node.defaultShard()
        .leases(
            AsUser.root(
                (Answer<List<Long>> answer) -> {
                  world.later(() -> check.listed(from, answer.value()));
                  done.run();
                },
                (ConcordException _) -> done.run()));
  }
}
