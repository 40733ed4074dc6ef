package io.concordkv.mvcc.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.concordkv.base.Bytes;
import io.concordkv.testkit.RareCases;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/// The pages of a [LeaseTable] together list each lease once, whichever limit ends them.
final class LeasePagesProperty {
  @Test
  void the_pages_have_each_lease_once() {
    RareCases.check(
        16,
        (gen, cases) -> {
          // Many leases end a page at its steps, and long keys at its size.
          boolean many = gen.seed() % 8 == 0;
          boolean onlyLocks = many || gen.flag();
          int keyLimit = gen.oneOf(0, 1, 5, 5);
          int limit = many ? 1000 : gen.oneOf(1, 7, 1000);
          var table = new LeaseTable();
          var expected = new ArrayList<LeasePage.Row>();
          for (long id = 1; id <= (many ? 21_000 : 40); id++) {
            var lease = new StoredLease(id, 60);
            table.grant(lease);
            var keys = new ArrayList<Bytes>();
            for (int i = many ? 2 : gen.below(3); i < 2; i++) {
              keys.add(Bytes.of("k" + i + "x".repeat(gen.oneOf(1, 150_000))));
            }
            var locks =
                (many ? Math.abs(id - 20_000) < 200 : gen.flag())
                    ? List.of(Bytes.of("lock/" + Long.toHexString(id)))
                    : List.<Bytes>of();
            keys.addAll(locks);
            keys.forEach(key -> table.move(key, 0, lease.id()));
            if (!onlyLocks || !locks.isEmpty()) {
              expected.add(
                  new LeasePage.Row(
                      lease, keys.size(), keys.stream().limit(keyLimit).toList(), locks));
            }
          }

          var listed = new ArrayList<LeasePage.Row>();
          long from = 0;
          do {
            var page = table.page(new LeasePage.Query(from, limit, keyLimit, onlyLocks));
            assertThat(page.nextId() == 0 || page.nextId() > from).isTrue();
            assertThat(page.rows().size()).isLessThanOrEqualTo(limit);
            listed.addAll(page.rows());
            from = page.nextId();
            boolean early = from != 0 && page.rows().size() < limit;
            cases.cover("a page ends at its count", from != 0 && !early);
            cases.cover("a page ends at its size", early && !many);
            cases.cover("a page ends at its steps", early && many);
          } while (from != 0);
          assertThat(listed.stream().map(LeasePage.Row::lease).toList())
              .isEqualTo(expected.stream().map(LeasePage.Row::lease).toList());
          assertThat(listed.equals(expected)).as("the rows have their keys").isTrue();
        });
  }
}
