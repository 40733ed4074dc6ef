package io.concordkv.storage.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class EpochsTest {
  private final Epochs epochs = new Epochs();

  @Test
  void a_replaced_object_counts_while_an_epoch_sees_it() {
    var before = epochs.take();
    long born = epochs.now();
    var first = epochs.take();
    var second = epochs.take();
    epochs.replaced(born, 100);
    assertThat(epochs.retainedBytes()).as("the newest epoch does not count").isZero();
    var _ = epochs.take();

    second.end();
    assertThat(epochs.retainedBytes()).isEqualTo(100);
    first.end();
    assertThat(before.isOver()).isFalse();
    assertThat(epochs.retainedBytes()).isZero();
  }

  @Test
  void retired_memory_counts_until_all_earlier_epochs_have_ended() {
    var oldest = epochs.take();
    var newest = epochs.take();
    epochs.retired(100);
    newest.end();
    epochs.sweep();
    var _ = epochs.take();
    assertThat(epochs.retainedBytes()).isEqualTo(100);

    oldest.end();
    assertThat(epochs.retainedBytes()).isZero();
  }
}
