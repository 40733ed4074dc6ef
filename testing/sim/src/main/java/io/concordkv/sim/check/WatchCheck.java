package io.concordkv.sim.check;

import io.concordkv.base.Bytes;
import io.concordkv.mvcc.Event;
import io.concordkv.mvcc.Span;
import io.concordkv.mvcc.watch.WatchAnswer;
import io.concordkv.mvcc.watch.WatchRequest;
import io.concordkv.sim.model.ApiModel;
import io.concordkv.sim.violation.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Compares the responses of one watch with the history in the model. The terms ordered, unique,
/// atomic, reliable, resumable and bookmarkable come from etcd's documentation.
///
/// An ended watch can continue as a new watch that starts at [#next()].
public final class WatchCheck {
  /// Events arrive in the order of their revisions.
  public static final String ORDERED = "watch.ordered";

  /// No event arrives twice.
  public static final String UNIQUE = "watch.unique";

  /// All events of a revision arrive in one response, unless the client requested fragments.
  public static final String ATOMIC = "watch.atomic";

  /// No event is missing between two others.
  public static final String RELIABLE = "watch.reliable";

  /// A watch starts exactly at the requested revision, or is cancelled because that revision is
  /// compacted.
  public static final String RESUMABLE = "watch.resumable";

  /// A progress notification arrives only after all events up to its revision.
  public static final String BOOKMARKABLE = "watch.bookmarkable";

  /// The previous pair in an event is correct, and present only on request.
  public static final String PREVIOUS = "watch.prev-kv";

  /// An event has the written pair, and shows correctly whether the key was created or modified.
  public static final String CREATE_OR_MODIFY = "watch.create-or-modify";

  /// Only requested events arrive: inside the range and not filtered out.
  public static final String FILTER = "watch.filter";

  /// Each watch is confirmed as created once, before all other responses. No response follows its
  /// end.
  public static final String CREATED = "watch.created";

  /// No header has a revision below the response's events or above the newest revision.
  public static final String HEADER = "watch.header";

  private final String name;
  private final ApiModel model;
  private final WatchRequest request;
  private final Span span;
  private boolean created;
  private boolean ended;
  private long start;

  /// All events of revisions below this one have arrived.
  private long next;

  /// Number of events of revision `next` that have arrived, in fragments.
  private int told;

  private long lastEvent;
  private long bookmark;

  /// @param name the name of the watch in messages
  public WatchCheck(String name, ApiModel model, WatchRequest request) {
    this.name = name;
    this.model = model;
    this.request = request;
    var asked = request.span();
    span = asked.key().isEmpty() ? new Span(Bytes.wrap(new byte[1]), asked.end()) : asked;
    start = request.startRevision();
    next = start;
  }

  /// The start revision of a watch that continues this one; 0 while it is unknown.
  public long next() {
    return next;
  }

  /// Whether a response has confirmed the watch as created.
  public boolean created() {
    return created;
  }

  /// Whether the watch was cancelled, by either side.
  public boolean ended() {
    return ended;
  }

  public WatchRequest request() {
    return request;
  }

  @Override
  public String toString() {
    return "%s created %b, next %d".formatted(name, created, next);
  }

  /// Whether all events up to `revision` have arrived.
  public boolean complete(long revision) {
    while (created && told == 0 && next <= revision && next <= model.revision()) {
      if (!wanted(next).isEmpty()) {
        return false;
      }
      next++;
    }
    return next > revision;
  }

  /// Checks a response with this watch's id, or one for all watches of its stream.
  public void take(WatchAnswer answer) {
    that(!ended, CREATED, "is told after its end", answer);
    if (answer.created()) {
      that(!created && answer.events().isEmpty(), CREATED, "is created again", answer);
      that(!span.isEmpty(), CREATED, "of nothing is created", answer);
      header(answer, 0);
      created = true;
      if (start == 0) {
        start = answer.revision() + 1;
        next = start;
      }
      ended = answer.canceled();
      return;
    }
    that(created, CREATED, "is told before it is created", answer);
    if (answer.canceled()) {
      cancelled(answer);
    } else if (answer.events().isEmpty()) {
      progress(answer);
    } else {
      events(answer);
    }
  }

  /// Checks the refusal of this watch. Only a watch of an empty range may be refused.
  public void refused(WatchAnswer answer) {
    that(span.isEmpty() && answer.canceled(), CREATED, "is refused", answer);
    ended = true;
  }

  private void cancelled(WatchAnswer answer) {
    ended = true;
    if (answer.compactRevision() != 0) {
      that(
          next < answer.compactRevision() && answer.compactRevision() <= model.compactRevision(),
          RESUMABLE,
          "is cancelled although its history exists",
          answer);
      next = answer.compactRevision();
    }
  }

  private void progress(WatchAnswer answer) {
    header(answer, 0);
    that(told == 0 && complete(answer.revision()), BOOKMARKABLE, "lacks events", answer);
    bookmark = Math.max(bookmark, answer.revision());
  }

  private void events(WatchAnswer answer) {
    that(!answer.fragment() || request.fragment(), ATOMIC, "is told a fragment", answer);
    for (var event : answer.events()) {
      event(event, answer);
    }
    that(told == 0 || answer.fragment(), ATOMIC, "is told a part of a revision", answer);
    header(answer, lastEvent);
  }

  private void event(Event event, WatchAnswer answer) {
    long revision = event.pair().modRevision();
    that(passes(event), FILTER, "did not ask for", event, answer);
    that(revision <= model.revision(), CREATE_OR_MODIFY, "never happened:", event, answer);
    if (revision < next) {
      repeated(revision, event, answer);
    }
    while (next < revision) {
      boolean nothing = wanted(next).isEmpty();
      var check = lastEvent == 0 ? RESUMABLE : RELIABLE;
      that(
          nothing,
          told > 0 ? RELIABLE : check,
          "misses revision " + next + " before",
          event,
          answer);
      next++;
    }
    var wanted = wanted(revision);
    same(wanted, event, answer);
    told++;
    lastEvent = revision;
    if (told == wanted.size()) {
      told = 0;
      next++;
    }
  }

  private void repeated(long revision, Event event, WatchAnswer answer) {
    that(revision >= start, RESUMABLE, "starts at " + start + ", before it is", event, answer);
    that(revision > bookmark, BOOKMARKABLE, "had progress " + bookmark + " before", event, answer);
    that(revision < lastEvent, UNIQUE, "is told again of", event, answer);
    that(false, ORDERED, "was told of " + lastEvent + " before", event, answer);
  }

  /// Checks that `event` is the next expected event of its revision.
  private void same(List<Event> wanted, Event event, WatchAnswer answer) {
    var key = event.pair().key();
    if (told < wanted.size() && wanted.get(told).pair().key().equals(key)) {
      var expected = wanted.get(told);
      boolean equal = expected.kind() == event.kind() && expected.pair().equals(event.pair());
      that(equal, CREATE_OR_MODIFY, "should be told " + expected + ", not", event, answer);
      previous(expected, event, answer);
      return;
    }
    for (int i = 0; i < wanted.size(); i++) {
      if (wanted.get(i).pair().key().equals(key)) {
        that(i > told, UNIQUE, "is told again of", event, answer);
        that(false, RELIABLE, "misses " + wanted.get(told) + " before", event, answer);
      }
    }
    that(false, CREATE_OR_MODIFY, "should be told " + wanted + ", not", event, answer);
  }

  /// Checks the previous pair. It is present on request only, and may be missing if it is
  /// compacted.
  private void previous(Event expected, Event event, WatchAnswer answer) {
    var previous = event.previous();
    boolean compacted = event.pair().modRevision() - 1 < model.compactRevision();
    boolean right =
        request.previous()
            ? Objects.equals(previous, expected.previous()) || (previous == null && compacted)
            : previous == null;
    that(right, PREVIOUS, "should be told of " + expected.previous() + " in", event, answer);
  }

  private void header(WatchAnswer answer, long atLeast) {
    that(
        answer.revision() >= atLeast && answer.revision() <= model.revision(),
        HEADER,
        "of revisions " + atLeast + " to " + model.revision(),
        answer);
  }

  private List<Event> wanted(long revision) {
    var all = model.events(revision);
    if (all.stream().allMatch(this::passes)) {
      return all;
    }
    var wanted = new ArrayList<>(all);
    wanted.removeIf(event -> !passes(event));
    return wanted;
  }

  private boolean passes(Event event) {
    boolean filtered = event.kind() == Event.Kind.PUT ? request.noPut() : request.noDelete();
    return !filtered && span.contains(event.pair().key());
  }

  private void that(boolean holds, String check, String what, WatchAnswer answer) {
    if (!holds) {
      throw new Violation(check, name + " " + what + ", next is " + next + ": " + answer);
    }
  }

  private void that(boolean holds, String check, String what, Event event, WatchAnswer answer) {
    if (!holds) {
      that(false, check, what + " " + event + " of " + request, answer);
    }
  }
}
