package io.concordkv.inspection.load;

import io.concordkv.proto.v1.LoadSample;
import io.concordkv.proto.v1.MemberLoad;
import io.concordkv.proto.v1.MethodLoad;
import io.concordkv.proto.v1.MetricsResponse;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/// Sums of samples: over time, and over the members of a cluster.
final class LoadSums {
  /// A member whose last sample is older than the newest by this time delays no response.
  private static final long LATE_MILLIS = 3000;

  private LoadSums() {}

  /// One sample for two successive ones of a member, with the time and the states of the later.
  static LoadSample overTime(LoadSample earlier, LoadSample later) {
    return counts(earlier, later)
        .setDurationMillis(earlier.getDurationMillis() + later.getDurationMillis())
        .build();
  }

  private static LoadSample overMembers(LoadSample one, LoadSample other) {
    return counts(one, other)
        // The sample of a member that has stalled is longer than a step.
        .setDurationMillis(Math.max(one.getDurationMillis(), other.getDurationMillis()))
        .setHeapUsedBytes(one.getHeapUsedBytes() + other.getHeapUsedBytes())
        .setWatchers(one.getWatchers() + other.getWatchers())
        .setLeaders(one.getLeaders() + other.getLeaders())
        .setUsedBytes(Math.max(one.getUsedBytes(), other.getUsedBytes()))
        .setKeys(Math.max(one.getKeys(), other.getKeys()))
        .setDefaultUsedBytes(Math.max(one.getDefaultUsedBytes(), other.getDefaultUsedBytes()))
        .setDefaultQuotaBytes(Math.max(one.getDefaultQuotaBytes(), other.getDefaultQuotaBytes()))
        .build();
  }

  private static LoadSample.Builder counts(LoadSample one, LoadSample other) {
    return other.toBuilder()
        .setRequests(one.getRequests() + other.getRequests())
        .setErrors(one.getErrors() + other.getErrors())
        .setReads(LatencyMessages.sum(one.getReads(), other.getReads()))
        .setWrites(LatencyMessages.sum(one.getWrites(), other.getWrites()))
        .setLogSyncs(LatencyMessages.sum(one.getLogSyncs(), other.getLogSyncs()))
        .setReceivedBytes(one.getReceivedBytes() + other.getReceivedBytes())
        .setSentBytes(one.getSentBytes() + other.getSentBytes())
        .setCpuMillis(one.getCpuMillis() + other.getCpuMillis());
  }

  /// Joins the parts of the members, and replaces all histograms with percentiles.
  static MetricsResponse.Builder ofCluster(Collection<MetricsResponse> parts) {
    var answer = MetricsResponse.newBuilder();
    parts.forEach(part -> answer.setStepSeconds(part.getStepSeconds()));
    var members = parts.stream().flatMap(part -> part.getMembersList().stream()).toList();
    long end = lastCommonMillis(members);
    var cluster = new TreeMap<Long, LoadSample>();
    for (var member : members.stream().sorted(Comparator.comparing(MemberLoad::getName)).toList()) {
      var shown = member.toBuilder().clearSamples().clearLatestMillis();
      for (var sample : member.getSamplesList()) {
        if (sample.getTimeMillis() <= end) {
          shown.addSamples(summary(sample));
          cluster.merge(sample.getTimeMillis(), sample, LoadSums::overMembers);
        }
      }
      answer.addMembers(shown);
    }
    for (var sample : cluster.values()) {
      int millis = Math.min(sample.getDurationMillis(), answer.getStepSeconds() * 1000);
      answer.addCluster(summary(sample).setDurationMillis(millis));
    }
    var methods = new TreeMap<String, MethodLoad>();
    parts.stream()
        .flatMap(part -> part.getMethodsList().stream())
        .forEach(method -> methods.merge(method.getMethod(), method, LoadSums::sum));
    methods.values().stream()
        .sorted(Comparator.comparingLong(method -> -method.getLatency().getCount()))
        .forEach(method ->
            answer.addMethods(
                method.toBuilder().setLatency(LatencyMessages.summary(method.getLatency()))));
    return answer;
  }

  /// The members take their samples at slightly different moments. A sum that lacks the newest
  /// sample of one of them would show a false drop.
  private static long lastCommonMillis(List<MemberLoad> members) {
    long newest = members.stream().mapToLong(MemberLoad::getLatestMillis).max().orElse(0);
    return members.stream()
        .mapToLong(MemberLoad::getLatestMillis)
        .filter(millis -> millis > newest - LATE_MILLIS)
        .min()
        .orElse(0);
  }

  private static MethodLoad sum(MethodLoad one, MethodLoad other) {
    return one.toBuilder()
        .setDurationMillis(Math.max(one.getDurationMillis(), other.getDurationMillis()))
        .setErrors(one.getErrors() + other.getErrors())
        .setLatency(LatencyMessages.sum(one.getLatency(), other.getLatency()))
        .build();
  }

  private static LoadSample.Builder summary(LoadSample sample) {
    return sample.toBuilder()
        .setReads(LatencyMessages.summary(sample.getReads()))
        .setWrites(LatencyMessages.summary(sample.getWrites()))
        .setLogSyncs(LatencyMessages.summary(sample.getLogSyncs()));
  }
}
