package io.concordkv.sim.engine;

import io.concordkv.base.Bytes;
import io.concordkv.sim.violation.Violation;
import io.concordkv.storage.engine.Cursor;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.Scrub;
import io.concordkv.storage.engine.View;
import io.concordkv.testkit.Gen;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/// Long-running readers of older contents while the engine continues to write: views, paused scans
/// and scrubs.
final class OpenReaders {
  private static final int MOST = 6;

  private final Gen gen;
  private final List<Held> views = new ArrayList<>();
  private final List<Walk> walks = new ArrayList<>();
  private final List<Scrub> scrubs = new ArrayList<>();

  OpenReaders(Gen gen) {
    this.gen = gen;
  }

  private record Held(View view, BatchContent content) {}

  private record Walk(Cursor cursor, Iterator<Map.Entry<Bytes, Bytes>> expected) {
    /// Reads up to `steps` pairs. Returns false at the end of the scan.
    boolean step(int steps) {
      for (int i = 0; i < steps; i++) {
        boolean more = cursor.next();
        Violation.unless(
            more == expected.hasNext(),
            "engine.scan",
            () -> more ? "a walk goes on with " + cursor.key() : "a walk ends too early");
        if (!more) {
          return false;
        }
        var pair = expected.next();
        Violation.unless(
            pair.getKey().equals(cursor.key()) && pair.getValue().equals(cursor.value()),
            "engine.scan",
            () -> "a walk comes to " + cursor.key() + " where " + pair + " should be");
      }
      return true;
    }
  }

  /// Starts a reader of `engine`, which has the content `content`.
  void begin(Engine engine, BatchContent content) {
    if (views.size() + walks.size() + scrubs.size() >= MOST) {
      resume();
      return;
    }
    switch (gen.below(4)) {
      case 0 -> {
        var order = gen.flag() ? Order.ASCENDING : Order.DESCENDING;
        var expected = content.between(KeyRange.ALL, order).entrySet().iterator();
        walks.add(new Walk(engine.scan(KeyRange.ALL, order), expected));
      }
      case 1 -> {
        var files = engine.files();
        if (!files.isEmpty()) {
          var scrub = engine.scrub(gen.oneOf(files));
          if (scrub != null) {
            scrubs.add(scrub);
          }
        }
      }
      default -> views.add(new Held(engine.view(), content));
    }
  }

  /// Continues one reader of each kind, and closes readers that have finished.
  void resume() {
    if (!views.isEmpty()) {
      var held = gen.oneOf(views);
      held.content.expectAll("engine.view", held.view);
      held.content.expectGets("engine.view", held.view, keys(held.content));
      if (gen.oneIn(3)) {
        views.remove(held);
        held.view.close();
      }
    }
    if (!walks.isEmpty()) {
      var walk = gen.oneOf(walks);
      if (!walk.step(gen.between(1, 40))) {
        walks.remove(walk);
        walk.cursor.close();
      }
    }
    if (!scrubs.isEmpty()) {
      var scrub = gen.oneOf(scrubs);
      if (scrub.step(gen.between(1, 4000)) == 0) {
        scrubs.remove(scrub);
        scrub.close();
      }
    }
  }

  private List<Bytes> keys(BatchContent content) {
    var all = List.copyOf(content.pairs().keySet());
    return all.isEmpty() ? List.of() : List.of(gen.oneOf(all), gen.oneOf(all));
  }

  /// Closes all readers.
  void end() {
    walks.forEach(walk -> walk.cursor.close());
    scrubs.forEach(Scrub::close);
    views.forEach(held -> held.view.close());
    forget();
  }

  /// Drops all readers without closing them, because their process is dead.
  void forget() {
    walks.clear();
    scrubs.clear();
    views.clear();
  }
}
