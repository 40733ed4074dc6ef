package io.concordkv.backup;

import static io.concordkv.backup.WrittenChain.keyspace;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.repository.ChainInventory;
import io.concordkv.backup.repository.ChainVerifier;
import io.concordkv.backup.repository.ChainWriter;
import io.concordkv.base.Bytes;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The verifier finds missing items in intact objects, and the inventory finds lost objects.
final class ChainChecksTest {
  private static final int PROBES_PER_LOOK = 8;

  private final WrittenChain chain =
      new WrittenChain(keyspace("a", true, 1), keyspace("b", true, 2));

  ChainChecksTest() {
    chain.append(1, "p5.0 e5.1");
    chain.append(2, "p3.0 e3.1");
    chain.commit();
  }

  private int verify() {
    var verifier = new ChainVerifier(chain.repository, chain.id);
    int objects = 0;
    while (verifier.step()) {
      objects++;
    }
    return objects;
  }

  /// The items follow a base at position 5.
  @ParameterizedTest
  @CsvSource({
    "c6 c7, 7,",
    "c6.3, 6,",
    "c6 c8, 6,",
    "p8.0 p8.1 e8.2 c9, 9,",
    "p8.0 p8.1 p9.0 e9.1, 9,",
    "c7, 7, before position 7 of shard 1",
    "c5, 5, before position 5 of shard 1",
    "c6 c6, 6, before position 6 of shard 1",
    "c6 c8, 8, before position 8 of shard 1",
    "c6.4, 6, before position 6 of shard 1",
    "p5.0 e5.1, 5, before position 5 of shard 1",
    "p8.0 c6, 8, before position 6 of shard 1",
    "p8.1 e8.2, 8, before position 8 of shard 1",
    "p8.0 p8.2 e8.3, 8, before position 8 of shard 1",
    "p8.0 p8.1 p8.1 e8.2, 8, before position 8 of shard 1",
    "p8.0 e8.2, 8, before position 8 of shard 1",
    "p8.0 p8.1 e8.1, 8, before position 8 of shard 1",
    "p8.0 e8.1 e9.1, 9, before position 9 of shard 1",
    "c6, 7, do not reach its last cut",
    "p8.0, 8, do not reach its last cut",
  })
  void only_complete_items_up_to_the_cut_are_intact(
      String items, long cut, @Nullable String error) {
    chain.append(1, items);
    chain.cutAt(1, cut);
    chain.commit();
    if (error == null) {
      assertThat(verify()).isEqualTo(chain.objects("data").size());
    } else {
      assertThatThrownBy(this::verify).hasMessageContaining(error);
    }
  }

  private void appendRecords(int first, int last) {
    IntStream.rangeClosed(first, last).forEach(position -> chain.append(1, "c" + position));
    chain.commit();
  }

  private static void look(ChainInventory inventory, int times) {
    IntStream.range(0, times).forEach(_ -> inventory.look());
  }

  @Test
  void the_inventory_finds_each_lost_or_emptied_object_of_each_run() {
    appendRecords(6, 12);
    chain.writer = ChainWriter.resume(OwnerClaims.of(chain.repository, false), chain.id, 1, true);
    appendRecords(13, 21);
    // The last index of the run has no data.
    chain.commit();
    var inventory = ChainInventory.of(chain.repository, chain.id);
    var names = chain.objects("data");
    var listing = chain.store.list(chain.id);
    int round = Math.ceilDiv(names.size(), PROBES_PER_LOOK);
    for (var name : names) {
      var intact = requireNonNull(chain.store.get(name, 0, 1 << 20));
      chain.store.put(name, Bytes.EMPTY);
      assertThatThrownBy(() -> look(inventory, round)).hasMessageContaining(name + " is damaged");
      chain.store.delete(name);
      assertThatThrownBy(inventory::look).hasMessageContaining(name + " is missing");
      chain.store.fault = listed -> listed.contains(listing.getLast()) ? listing : listed;
      assertThatThrownBy(() -> look(inventory, round))
          .as("in a stale listing")
          .hasMessageContaining(name + " is missing");
      chain.store.fault = listed -> listed;
      chain.store.put(name, intact);
      inventory.look();
      assertThat(inventory.doubt()).isEmpty();
    }
  }

  @Test
  void the_inventory_of_more_than_a_thousand_objects_skips_only_each_second_look() {
    appendRecords(6, 1005);
    assertThat(verify()).isEqualTo(1004);
    var inventory = ChainInventory.of(chain.repository, chain.id);
    inventory.look();
    chain.store.delete(chain.objects("data").get(500));
    for (int i = 0; i < 2; i++) {
      inventory.look();
      assertThatThrownBy(inventory::look).hasMessageContaining("is missing");
    }
  }

  @Test
  void a_long_running_inventory_doubts_an_unlisted_backup_until_it_is_listed_again() {
    var inventory = ChainInventory.of(chain.repository, chain.id);
    look(inventory, 20);
    chain.store.fault =
        names -> names.stream().filter(name -> !name.startsWith("backups/")).toList();
    look(inventory, 16);
    assertThat(inventory.doubt()).contains(chain.id);
    chain.store.fault = names -> names;
    inventory.look();
    assertThat(inventory.doubt()).isEmpty();
  }

  @Test
  void a_lost_index_between_two_others_fails_the_inventory() {
    IntStream.rangeClosed(6, 8).forEach(position -> appendRecords(position, position));
    var inventory = ChainInventory.of(chain.repository, chain.id);
    chain.store.delete(chain.objects("index").getFirst());
    assertThatThrownBy(inventory::look).hasMessageContaining("is missing");
    assertThatThrownBy(() -> ChainInventory.of(chain.repository, chain.id))
        .hasMessageContaining("is missing");
  }
}
