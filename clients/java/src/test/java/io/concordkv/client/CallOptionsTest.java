package io.concordkv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.client.kv.AddOptions;
import io.concordkv.client.transaction.TransactionOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CallOptionsTest {
  @Test
  void options_of_an_add_are_values() {
    var options = AddOptions.DEFAULT.withMin(0).withMax(9).withLease(7);
    assertThat(options)
        .isEqualTo(AddOptions.DEFAULT.withLease(7).withMax(9).withMin(0))
        .hasSameHashCodeAs(options.withMin(0))
        .isNotEqualTo(options.withTimeToLive(Duration.ofSeconds(1)))
        .hasToString("AddOptions[0, 9, null, 7]");
  }

  @Test
  void options_of_a_transaction_are_values() {
    var options = TransactionOptions.DEFAULT.withIdempotencyKey("order/4");
    assertThat(options)
        .isEqualTo(TransactionOptions.DEFAULT.withIdempotencyKey("order/4"))
        .hasSameHashCodeAs(options.withIdempotencyKey("order/4"))
        .isNotEqualTo(options.withTimeout(Duration.ofSeconds(1)))
        .hasToString("TransactionOptions[NORMAL, null, order/4]");
  }
}
