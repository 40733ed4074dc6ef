package io.concordkv.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.concordkv.backup.store.BackupException;
import io.concordkv.base.ConcordException;
import io.concordkv.base.ErrorCode;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.rows.TypedTimes;
import io.concordkv.member.repository.TargetUrl;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class BackupInputTest {
  private static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");

  @Test
  void a_restore_that_is_displaced_before_its_first_data_names_the_next_step() {
    var displaced = new ConcordException(ErrorCode.COPY_OUTDATED);
    assertThat(RestoreBackupCommand.withNextStep(displaced, false))
        .hasMessageContaining("Repeat the command");
  }

  @Test
  void times_need_a_zone_and_may_be_typed_in_many_ways() {
    for (var text :
        List.of(
            "2026-05-04T12:00:00Z",
            " 2026-05-04t12:00z",
            "2026-05-04 14:00:00 +02:00",
            "2026-05-04 07:00-0500",
            "2026-05-04T12:00:00,000+00:00",
            "2026-05-04 12:00 UTC",
            "-1d1h",
            "now-1500m",
            "1500 minutes ago",
            "1 day 1 hour AGO",
            "1777896000",
            "@1777896000\r\n",
            "1777896000000",
            "Mon May  4 12:00:00 UTC 2026",
            "Mon May  4 02:00:00 PM CEST 2026",
            "Mon 04 May 2026 08:00:00 AM EDT",
            "Mon  4 May 13:00:00 BST 2026",
            "Mon May  4 09:00:00 -03 2026",
            "Mon May 4 14:00:00 2026 +0200",
            "Mon, 04 May 2026 12:00:00 +0000",
            "2026-05-04 20:00:00.000 +0800 CST",
            "'2026-05-04T12:00:00Z'",
            "25 h ago")) {
      assertThat(BackupTimes.time(text, NOON.plus(Duration.ofHours(25))))
          .as(text)
          .isEqualTo(NOON.toEpochMilli());
    }
    for (var text :
        List.of(
            "",
            "2026-05-04 12:00",
            "2026-02-30T12:00Z",
            "-5",
            "-6M",
            "6M ago",
            "20260504",
            "2026-05-04 12:00 PM",
            "2026-05-04 12:00 XYZ",
            "04/05/2026 12:00 UTC",
            "+999999999-01-01T00:00Z")) {
      assertThatThrownBy(() -> BackupTimes.time(text, NOON))
          .as(text)
          .isInstanceOf(CommandFailure.class);
    }
  }

  @Test
  void urls_are_normalized_and_errors_repeat_no_secret() {
    assertThat(TargetUrl.parse(" S3://bucket//a/b/?Region=eu&endpoint=http%3A//host"))
        .isEqualTo(
            new TargetUrl.Bucket(
                "bucket", "a/b/", Map.of("region", "eu", "endpoint", "http://host")));
    assertThat(TargetUrl.parse("s3://bucket/").location()).isEqualTo("s3://bucket/");
    assertThat(TargetUrl.parse("file:///a%20b/").location()).isEqualTo("/a b");
    for (var text :
        List.of(
            "",
            "s3:/bucket",
            "s3://",
            "gs://bucket",
            "s3://id:hidden@bucket",
            "s3://b?key=hidden",
            "s3://b?credentials=hidden")) {
      assertThatThrownBy(() -> TargetUrl.parse(text))
          .as(text)
          .isInstanceOf(BackupException.class)
          .hasMessageNotContaining("hidden");
    }
  }

  @Test
  void a_name_of_several_zones_is_that_of_this_machine_or_is_refused() {
    var text = "Mon May  4 20:00:00 CST 2026";
    assertThat(TypedTimes.parse(text, NOON.atZone(ZoneId.of("Asia/Shanghai"))))
        .isEqualTo(NOON.toEpochMilli());
    assertThatThrownBy(() -> TypedTimes.parse(text, NOON.atZone(ZoneId.of("Europe/Paris"))))
        .hasMessageContaining("Write its offset");
  }

  @Test
  void six_months_are_not_six_minutes() {
    assertThatThrownBy(() -> BackupTimes.period("--keep", "6M")).hasMessageContaining("ambiguous");
    assertThat(BackupTimes.period("--keep", "1y")).hasDays(365);
  }
}
