package io.concordkv.member.repository;

import io.concordkv.backup.store.BackupException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/// The client for a bucket, from the options of its URL and the usual variables of AWS.
///
/// The default chains of the SDK end at the metadata service of the machine. So the region and the
/// defaults are always given, also for roles, and only `credentials=instance` selects the chain for
/// credentials.
record S3Settings(Map<String, String> options, Map<String, String> environment) {
  private static final Duration CALL = Duration.ofMinutes(3);

  /// @param onRequest gets the URL of each request before it is sent
  S3Client client(S3Route route, Consumer<URI> onRequest) {
    var profiles = profiles();
    var profile = profile();
    var builder =
        S3Client.builder()
            .defaultsMode(DefaultsMode.STANDARD)
            .region(region(profiles))
            .credentialsProvider(credentials(profiles, profile))
            .httpClient(route.httpClient())
            .overrideConfiguration(all ->
                all.defaultProfileFile(profiles)
                    .defaultProfileName(profile)
                    .apiCallTimeout(CALL)
                    .addExecutionInterceptor(new RequestObserver(onRequest))
                    .addExecutionInterceptor(new ForeignErrorBodies()))
            // Many other servers refuse the newer checksums and the chunked encoding.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(
                s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false));
    var endpoint = setting("endpoint", "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
    endpoint.ifPresent(url -> builder.endpointOverride(endpointOf(url)));
    var addressing =
        setting("addressing")
            .or(() -> endpoint.or(() -> profileEndpoint(profiles)).map(_ -> "path"));
    addressing.ifPresent(style -> builder.forcePathStyle(style.equalsIgnoreCase("path")));
    return builder.build();
  }

  private String profile() {
    return setting("profile", "AWS_PROFILE").orElse("default");
  }

  private Optional<String> property(ProfileFile profiles, String name) {
    return profiles.profile(profile()).flatMap(each -> each.property(name));
  }

  private Region region(ProfileFile profiles) {
    return setting("region", "AWS_REGION", "AWS_DEFAULT_REGION")
        .or(() -> property(profiles, "region"))
        .map(Region::of)
        .orElse(Region.US_EAST_1);
  }

  /// The SDK uses this endpoint by itself.
  private Optional<String> profileEndpoint(ProfileFile profiles) {
    return property(profiles, "services")
        .flatMap(name -> profiles.getSection("services", name))
        .flatMap(services -> services.property("s3.endpoint_url"))
        .or(() -> property(profiles, "endpoint_url"));
  }

  /// The client that assumes a role takes its region only from the profile.
  ProfileFile profilesWithRegions() {
    var profiles = profiles();
    var regions =
        profiles.profiles().keySet().stream()
            .map(name -> "[%s]\nregion=%s\n".formatted(name, region(profiles)))
            .collect(Collectors.joining());
    var defaults = ProfileFile.builder().content(regions).type(ProfileFile.Type.CREDENTIALS);
    return ProfileFile.aggregator().addFile(profiles).addFile(defaults.build()).build();
  }

  private static URI endpointOf(String url) {
    S3Route.checkEndpoint(url);
    return URI.create(url.contains("://") ? url : "https://" + url);
  }

  private record RequestObserver(Consumer<URI> onRequest) implements ExecutionInterceptor {
    @Override
    public void beforeTransmission(Context.BeforeTransmission context, ExecutionAttributes all) {
      onRequest.accept(context.httpRequest().getUri());
    }
  }

  private AwsCredentialsProvider credentials(ProfileFile profiles, String profile) {
    var id = variable("AWS_ACCESS_KEY_ID");
    var secret = variable("AWS_SECRET_ACCESS_KEY");
    var token = variable("AWS_SESSION_TOKEN");
    if (options.containsKey("credentials")) {
      return DefaultCredentialsProvider.builder().build();
    } else if (id.isPresent() && secret.isPresent() && !options.containsKey("profile")) {
      return StaticCredentialsProvider.create(
          token.isPresent()
              ? AwsSessionCredentials.create(id.get(), secret.get(), token.get())
              : AwsBasicCredentials.create(id.get(), secret.get()));
    } else if (profiles.profile(profile).isPresent()) {
      // Each request reads the files, and the provider is renewed when they have changed.
      return ProfileCredentialsProvider.builder()
          .profileFile(this::profilesWithRegions)
          .profileName(profile)
          .build();
    }
    throw BackupException.refused(
        "there are no credentials for S3. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write the profile "
            + profile
            + ". For the role of the machine or pod, add ?credentials=instance to the URL");
  }

  private ProfileFile profiles() {
    var all = ProfileFile.aggregator();
    file("AWS_SHARED_CREDENTIALS_FILE", "credentials", ProfileFile.Type.CREDENTIALS)
        .ifPresent(all::addFile);
    file("AWS_CONFIG_FILE", "config", ProfileFile.Type.CONFIGURATION).ifPresent(all::addFile);
    return all.build();
  }

  private Optional<ProfileFile> file(String variable, String name, ProfileFile.Type type) {
    return variable(variable)
        .map(Path::of)
        .or(() -> variable("HOME").map(home -> Path.of(home, ".aws", name)))
        .filter(Files::isReadable)
        .map(path -> ProfileFile.builder().content(path).type(type).build());
  }

  private Optional<String> setting(String option, String... variables) {
    return Optional.ofNullable(options.get(option))
        .or(() -> Stream.of(variables).flatMap(name -> variable(name).stream()).findFirst());
  }

  private Optional<String> variable(String name) {
    return Optional.ofNullable(environment.get(name))
        .map(String::strip)
        .filter(value -> !value.isEmpty());
  }
}
