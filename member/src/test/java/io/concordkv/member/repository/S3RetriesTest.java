package io.concordkv.member.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.services.s3.model.S3Exception;

final class S3RetriesTest {
  private Duration now = Duration.ZERO;
  private final List<Duration> reports = new ArrayList<>();
  private final S3Retries retries =
      new S3Retries(() -> now.toNanos(), time -> now = now.plus(time), _ -> reports.add(now));

  private static S3Exception error(int status, String code) {
    return (S3Exception)
        S3Exception.builder()
            .statusCode(status)
            .awsErrorDetails(AwsErrorDetails.builder().errorCode(code).build())
            .build();
  }

  private String failUntil(Duration end, S3Exception error) {
    return retries.run(() -> {
      if (now.compareTo(end) < 0) {
        throw error;
      }
      return "done";
    });
  }

  @ParameterizedTest
  @CsvSource({"429,''", "500,InternalError", "502,''", "503,SlowDown", "504,''", "400,Throttling"})
  void two_minutes_of_overload_pass_with_a_report_each_half_minute(int status, String code) {
    assertThat(failUntil(Duration.ofMinutes(2), error(status, code))).isEqualTo("done");
    assertThat(reports).startsWith(Duration.ZERO).hasSize(4);
  }

  @Test
  void a_request_counts_as_delayed_from_10_s_until_its_end() {
    var error = error(503, "SlowDown");
    var delayed = new ArrayList<Duration>();
    retries.run(() -> {
      if (retries.delay() != null) {
        delayed.add(now);
      }
      if (now.toSeconds() < 60) {
        throw error;
      }
      return "done";
    });
    assertThat(delayed.getFirst()).isBetween(Duration.ofSeconds(10), Duration.ofSeconds(30));
    assertThat(retries.delay()).isNull();
  }

  @Test
  void lasting_overload_fails_within_three_minutes() {
    var error = error(503, "SlowDown");
    assertThatThrownBy(() -> failUntil(Duration.ofHours(1), error)).isSameAs(error);
    assertThat(now).isBetween(S3Retries.PATIENCE, Duration.ofMinutes(3));
  }

  @ParameterizedTest
  @CsvSource({"403,AccessDenied", "501,NotImplemented", "507,''", "503,QuotaExceeded"})
  void an_error_that_needs_the_operator_is_not_repeated(int status, String code) {
    var error = error(status, code);
    assertThatThrownBy(() -> failUntil(Duration.ofSeconds(1), error)).isSameAs(error);
    assertThat(now).isZero();
  }

  @Test
  void an_interrupt_ends_the_retries() {
    var interrupted =
        new S3Retries(
            () -> 0,
            _ -> {
              throw new InterruptedException();
            },
            _ -> {});
    var error = error(503, "SlowDown");
    assertThatThrownBy(() ->
            interrupted.run(() -> {
              throw error;
            }))
        .isSameAs(error);
    assertThat(Thread.interrupted()).isTrue();
  }
}
