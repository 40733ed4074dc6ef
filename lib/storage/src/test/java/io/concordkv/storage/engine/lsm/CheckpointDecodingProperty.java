package io.concordkv.storage.engine.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.base.env.FileSystem;
import io.concordkv.storage.engine.WriteBatch;
import io.concordkv.storage.engine.lsm.transfer.LsmCheckpoint;
import io.concordkv.testkit.DecoderFuzzer;
import io.concordkv.testkit.SimEnv;
import io.concordkv.testkit.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// Malformed seals of checkpoints with a valid checksum.
final class CheckpointDecodingProperty {
  private static final String SEAL = "copies/second/checkpoint";

  private final Simulation simulation = new Simulation(1);
  private final SimEnv env = simulation.env("n1");

  @Test
  void another_seal_is_refused_or_read_as_it_is() {
    try (var engine = LsmEngine.open(env, "engine", TinyOptions.SEPARATED)) {
      write(engine, 1);
      checkpoint(engine, "first", "");
      write(engine, 2);
      checkpoint(engine, "second", "first");
    }
    assertThat(LsmCheckpoint.verify(env.files(), "copies/second").base()).isEqualTo("first");
    var examples =
        List.of(
            Bytes.wrap(simulation.disk("n1").content(SEAL)),
            Bytes.wrap(simulation.disk("n1").content("copies/first/checkpoint")));
    DecoderFuzzer.check(2000, examples, DecoderFuzzer::withChecksum, this::verify);
  }

  private static void write(LsmEngine engine, int mark) {
    var value = Bytes.of("value-" + mark);
    engine.write(new WriteBatch().put(Bytes.of("key-" + mark), value).mark(mark));
    engine.sync();
  }

  private void checkpoint(LsmEngine engine, String name, String base) {
    var done = new ArrayList<LsmCheckpoint>();
    engine.checkpoint(
        "copies/" + name,
        base,
        done::add,
        full -> {
          throw full;
        });
    assertThat(simulation.runUntil(() -> !done.isEmpty(), Duration.ofMinutes(1))).isTrue();
  }

  private LsmCheckpoint verify(Bytes seal) {
    try (var file = env.files().open(SEAL, FileSystem.Mode.WRITE)) {
      file.truncate(0);
      file.write(0, seal.toByteBuffer());
    }
    return LsmCheckpoint.verify(env.files(), "copies/second");
  }
}
