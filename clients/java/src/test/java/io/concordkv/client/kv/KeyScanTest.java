package io.concordkv.client.kv;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.concordkv.client.internal.failure.ErrorNames;
import io.concordkv.client.internal.scan.ScannedShard;
import io.concordkv.proto.etcdserverpb.RangeResponse;
import io.concordkv.proto.mvccpb.KeyValue;
import io.concordkv.proto.v1.WatchPosition;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class KeyScanTest {
  /// Scans `keys` pairs, and returns the number of pairs in each page.
  private static List<Integer> pages(int keys, int valueBytes) {
    var pair =
        KeyValue.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build();
    var pages = new ArrayList<Integer>();
    var scan =
        new KeyScan(
            request -> {
              int left = keys - pages.stream().mapToInt(Integer::intValue).sum();
              var page = RangeResponse.newBuilder().setMore(request.getLimit() < left);
              while (page.getKvsCount() < Math.min(left, request.getLimit())) {
                page.addKvs(pair);
              }
              pages.add(page.getKvsCount());
              return page.build();
            },
            PrefixRange.of("k"));
    assertThat(scan.stream().count()).isEqualTo(keys);
    return pages;
  }

  @Test
  void a_merge_keeps_only_a_part_of_a_page_whose_values_have_grown() {
    var large = ByteString.copyFrom(new byte[1 << 20]);
    var starts = new ArrayList<Integer>();
    var growing =
        new ScannedShard(
            WatchPosition.getDefaultInstance(),
            request -> {
              int start = starts.isEmpty() ? 0 : request.getKey().byteAt(1) + 1;
              starts.add(start);
              int end = (int) Math.min(48, start + request.getLimit());
              var page = RangeResponse.newBuilder().setMore(end < 48);
              for (int i = start; i < end; i++) {
                page.addKvsBuilder()
                    .setKey(ByteString.copyFrom(new byte[] {'k', (byte) i}))
                    .setValue(i < 32 ? ByteString.EMPTY : large);
              }
              return CompletableFuture.completedFuture(page.build());
            });
    var empty =
        new ScannedShard(
            WatchPosition.getDefaultInstance(),
            request -> CompletableFuture.completedFuture(RangeResponse.getDefaultInstance()));

    var scan = new KeyScan(List.of(growing, empty), CompletableFuture::join, PrefixRange.of("k"));

    assertThat(scan.stream().map(KeyValue::getKey)).hasSize(48).doesNotHaveDuplicates();
    assertThat(starts).startsWith(0, 32, 40);
  }

  @Test
  void after_a_rejection_pages_grow_in_steps() {
    var limits = new ArrayList<Long>();
    var pair = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();
    var scan =
        new KeyScan(
            request -> {
              limits.add(request.getLimit());
              if (limits.size() > 1 && limits.size() < 5) {
                throw Status.RESOURCE_EXHAUSTED.asRuntimeException(
                    ErrorNames.trailers("ANSWER_TOO_LARGE"));
              }
              return RangeResponse.newBuilder()
                  .addAllKvs(Collections.nCopies((int) request.getLimit(), pair))
                  .setMore(limits.size() < 7)
                  .build();
            },
            PrefixRange.of("k"));
    assertThat(scan.stream().count()).isEqualTo(64 + 125 + 250 + 500);
    assertThat(limits).containsExactly(64L, 1000L, 500L, 250L, 125L, 250L, 500L);
  }

  @Test
  void pages_of_small_values_grow_to_the_limit() {
    assertThat(pages(2100, 10)).containsExactly(64, 1000, 1000, 36);
  }

  @Test
  void pages_of_large_values_shrink_before_a_member_rejects_one() {
    assertThat(pages(80, 1 << 20)).containsExactly(64, 7, 7, 2);
    assertThat(pages(66, 9 << 20)).containsExactly(64, 1, 1);
  }
}
