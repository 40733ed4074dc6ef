package io.concordkv.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class IdleMemoryTest {
  private final HotSpotDiagnosticMXBean jvm =
      ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);

  @Test
  void it_collects_garbage_and_keeps_the_limits_of_a_loaded_server() {
    var before = limits();
    long collections = IdleMemory.collections();
    new IdleMemory(jvm).shrink();
    assertThat(IdleMemory.collections()).isGreaterThan(collections);
    assertThat(limits()).isEqualTo(before);
  }

  private List<String> limits() {
    return List.of(
        jvm.getVMOption("MinHeapFreeRatio").getValue(),
        jvm.getVMOption("MaxHeapFreeRatio").getValue());
  }
}
