package io.concordkv.edge.forward;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/// A failure detector for the client ports of other members, shared by all shards. Internal. Any
/// thread may call it.
///
/// A slow call proves nothing, since it may wait for a lock or a quorum. So a member is *suspect*
/// only if it has sent no response at all for 500 ms since a probe, or its connection has failed.
/// Any response ends the suspicion.
public final class MemberLiveness {
  /// The silence before a probe, and the silence after it that makes a member suspect.
  static final long PATIENCE_NANOS = 500_000_000;

  /// Only the start of a call or probe adds a member, so the late end of a call does not bring a
  /// removed one back.
  private final Map<Long, State> members = new HashMap<>();

  private static final class State {
    /// The time of the last response or failure.
    long contactNanos;

    /// The time of the first probe since the last response; valid if `silent`.
    long probedNanos;

    boolean silent;
    boolean probing;
    boolean unreachable;
  }

  /// A call starts at the member.
  synchronized void track(long member, long nowNanos) {
    if (!members.containsKey(member)) {
      members.put(member, new State());
      responded(member, nowNanos);
    }
  }

  synchronized void probed(long member, long nowNanos) {
    var state = members.computeIfAbsent(member, _ -> new State());
    state.probing = true;
    if (!state.silent) {
      state.silent = true;
      state.probedNanos = nowNanos;
    }
  }

  synchronized void responded(long member, long nowNanos) {
    var state = members.get(member);
    if (state != null) {
      state.contactNanos = nowNanos;
      state.silent = false;
      state.probing = false;
      state.unreachable = false;
    }
  }

  /// A connection has failed, or a probe has reached its deadline.
  synchronized void failed(long member, long nowNanos) {
    var state = members.get(member);
    if (state != null) {
      state.contactNanos = nowNanos;
      state.probing = false;
      state.unreachable = true;
    }
  }

  synchronized boolean isProbeDue(long member, long nowNanos) {
    var state = members.get(member);
    return state == null || (!state.probing && nowNanos - state.contactNanos >= PATIENCE_NANOS);
  }

  /// The time since the first probe without a response, or 0 if there is none.
  synchronized long silenceNanos(long member, long nowNanos) {
    var state = members.get(member);
    return state != null && state.silent ? nowNanos - state.probedNanos : 0;
  }

  synchronized boolean isUnreachable(long member) {
    var state = members.get(member);
    return state != null && state.unreachable;
  }

  synchronized boolean isSuspect(long member, long nowNanos) {
    return isUnreachable(member) || silenceNanos(member, nowNanos) >= PATIENCE_NANOS;
  }

  synchronized void forget(long member) {
    members.remove(member);
  }

  /// Forgets all members but `current`.
  public synchronized void retain(Collection<Long> current) {
    members.keySet().retainAll(current);
  }
}
