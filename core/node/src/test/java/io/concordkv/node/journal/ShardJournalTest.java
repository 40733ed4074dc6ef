package io.concordkv.node.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.node.command.JournalCommand;
import io.concordkv.storage.engine.WriteBatch;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// The start and the stop of a journal, whose commands may overtake each other.
final class ShardJournalTest {
  @ParameterizedTest
  @CsvSource({"4, true", "5, true", "6, false"})
  void only_a_stop_after_the_last_start_ends_the_recording(long stamp, boolean recording) {
    var journal = new ShardJournal();
    journal.record(new JournalCommand.Recording(true, 5), new WriteBatch());
    journal.record(new JournalCommand.Recording(true, 3), new WriteBatch());
    journal.record(new JournalCommand.Recording(false, stamp), new WriteBatch());
    assertThat(journal.isRecording()).isEqualTo(recording);
  }
}
