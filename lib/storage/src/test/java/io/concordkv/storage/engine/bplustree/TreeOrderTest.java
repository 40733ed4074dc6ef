package io.concordkv.storage.engine.bplustree;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.Engine;
import io.concordkv.storage.engine.EngineContract;
import io.concordkv.storage.engine.KeyRange;
import io.concordkv.storage.engine.Order;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.bplustree.page.PageFormat;
import io.concordkv.storage.engine.bplustree.page.TreePage;
import io.concordkv.testkit.Gen;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// A tree whose order allows far fewer cells than its pages could hold.
final class TreeOrderTest extends EngineContract {
  private static final BPlusTreeOptions ROOMY = TinyTrees.options(4096, 1, 1, 4 << 10, 3, 64 << 10);
  private static final int KEYS = 2000;

  private final Simulation simulation = new Simulation(1);
  private SimEnv env = simulation.env("n1");

  @Override
  protected Engine open(String directory) {
    return open(directory, 4);
  }

  @Override
  protected void settle() {
    simulation.runFor(Duration.ofMinutes(1));
  }

  @Test
  void pages_keep_their_order_after_any_puts_and_deletions() {
    Gen.check(
        20,
        gen -> {
          env = new Simulation(gen.seed()).env("n1");
          int order = gen.oneOf(3, 4, 7, 40);
          var tree = open("tree", order);
          for (int round = 0; round < 12; round++) {
            change(tree, gen);
            tree.sync();
            checkPages("tree", order);
            tree.validate();
          }
          tree.close();
        });
  }

  @Test
  void pages_of_another_order_are_readable_and_adopt_the_new_one_when_changed() {
    var before = open("other", 40);
    fill(before, "old");
    var pairs = pairs(before, KeyRange.ALL, Order.ASCENDING);
    before.close();
    settle();
    env = simulation.env("n1");
    var after = open("other", 3);
    after.put(key("key-0007"), key("old"));
    after.sync();
    after.validate();
    assertThat(pairs(after, KeyRange.ALL, Order.ASCENDING)).isEqualTo(pairs);
    fill(after, "new");
    checkPages("other", 3);
    after.close();
  }

  private BPlusTreeEngine open(String directory, int order) {
    return BPlusTreeEngine.open(env, directory, ROOMY.withOrder(order));
  }

  private static void fill(BPlusTreeEngine tree, String value) {
    for (int i = 0; i < KEYS; i++) {
      tree.put(key("key-%04d".formatted(i)), key(value));
    }
    tree.sync();
  }

  /// Changes scattered single keys or many adjacent ones.
  private static void change(BPlusTreeEngine tree, Gen gen) {
    boolean delete = gen.flag();
    int step = gen.oneOf(1, 1, 7, 100);
    int first = gen.below(KEYS);
    var batch = new WriteBatch();
    for (int i = first; i < Math.min(KEYS, first + 500 * step); i += step) {
      var key = key("key-%04d".formatted(i));
      if (delete) {
        batch.delete(key);
      } else {
        batch.put(key, key("value"));
      }
    }
    tree.write(batch);
  }

  /// Checks the pages in the file independently of the engine's own check.
  private void checkPages(String directory, int order) {
    long number = TreeDirectory.newest(env.files(), directory);
    var path = PageFormat.path(directory, number);
    try (var stored = env.files().open(path, FileSystem.Mode.READ)) {
      var head = Objects.requireNonNull(HeaderSlots.look(stored, number));
      if (head.root() != PageFormat.NOWHERE) {
        var file = TreeFile.reading(env.files(), directory, number, stored, head.unitBytes());
        var root = file.read(head.root(), head.rootGeneration(), PageFormat.ON_ANY_LEVEL);
        checkPage(file, root, order, 1);
      }
    }
  }

  private static void checkPage(TreeFile file, TreePage page, int order, int least) {
    assertThat(page.count).as("cells on level %d", page.level).isBetween(least, order);
    for (int i = 0; i < page.count && !page.isLeaf(); i++) {
      var child = file.read(page.childPlace(i), page.childGeneration(i), page.level - 1);
      checkPage(file, child, order, Math.max(child.isLeaf() ? 1 : 2, Math.ceilDiv(order, 4)));
    }
  }
}
