package io.concordkv.cli.keyspace;

import io.concordkv.cli.maintenance.ClusterRootLogin;
import io.concordkv.cli.outcome.CommandFailure;
import io.concordkv.cli.outcome.ExitCode;
import io.concordkv.cli.print.FieldsText;
import io.concordkv.cli.print.OutputFormat;
import io.concordkv.cli.print.TextTable;
import io.concordkv.member.print.JsonText;
import io.concordkv.member.print.ShownText;
import io.concordkv.proto.v1.CertificateBinding;
import io.concordkv.proto.v1.CreateTenantRequest;
import io.concordkv.proto.v1.KeyspaceSettings;
import io.concordkv.proto.v1.ListBindingsResponse;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// Binds client certificates to keyspaces.
@Command(
    name = "tenant",
    description = "Onboard a tenant, such as a Kubernetes API server, by client certificate",
    footer = {"", "concord keyspace drop NAME   deletes a tenant, and blocks its certificates"},
    subcommands = {
      TenantCommand.Create.class,
      TenantCommand.ListAll.class,
      TenantCommand.Bind.class,
      TenantCommand.Unbind.class
    })
public final class TenantCommand {
  static final class CertificateOption {
    @Option(
        names = "--certificate-name",
        required = true,
        paramLabel = "CN",
        description = "common name of the client certificate")
    String name = "";
  }

  /// A command that binds a certificate, and then checks the tenant.
  abstract static class Binding extends KeyspaceCommand.OfOne {
    @Mixin final CertificateOption certificate = new CertificateOption();

    /// Refuses formats without an output, before any change.
    void checkFormat() {
      refuse(OutputFormat.TABLE, OutputFormat.FIELDS, OutputFormat.PROTOBUF);
    }

    /// Prints the binding, or fails with the open steps.
    ///
    /// @param apiServer whether the certificate is that of a Kubernetes API server
    void report(boolean apiServer) {
      var readiness =
          TenantReadiness.of(
              ofDefault(),
              name ->
                  session()
                      .client(
                          ClusterRootLogin.ifNeeded(
                              options().client(session()).withKeyspace(name))),
              certificate.name,
              apiServer);
      var binding = readiness.binding();
      var bound =
          "the certificate %s is the user %s of the keyspace %s"
              .formatted(
                  ShownText.of(binding.getCertificateName()),
                  ShownText.of(binding.getUser()),
                  binding.getKeyspace());
      if (!readiness.gaps().isEmpty()) {
        throw new CommandFailure(
            ExitCode.NOT_READY,
            "%s, but the tenant is not ready. Repeat this command after these steps:\n- %s"
                .formatted(bound, String.join("\n- ", readiness.gaps())));
      }
      if (format() == OutputFormat.JSON) {
        out().line(readiness.json());
        return;
      }
      out().line("Tenant " + binding.getKeyspace() + " is ready: " + bound);
      if (apiServer) {
        out().line("Start its kube-apiserver with these flags, and with the paths of your files:");
        out().line("  --etcd-servers=" + ShownText.of(String.join(",", readiness.endpoints())));
        out().line("  --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt");
        out().line("  --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt");
        out().line("  --etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key");
      }
    }
  }

  @Command(
      name = "create",
      description = "Create a keyspace for a certificate, and print the API server's flags: NAME")
  static final class Create extends Binding {
    private static final int PASSWORD_BYTES = 32;

    @Option(
        names = "--quota-bytes",
        paramLabel = "BYTES",
        description = "storage quota; 0: the members' --quota-backend-bytes")
    private @Nullable Long quotaBytes;

    @Option(
        names = "--replicas",
        paramLabel = "N",
        description = "number of replicas; 0: one on each voting member")
    private @Nullable Integer replicas;

    @Override
    public void run() {
      checkFormat();
      var name = name();
      var keyspaces = keyspaces();
      var _ =
          keyspaces.createTenant(
              CreateTenantRequest.newBuilder()
                  .setName(name)
                  .setCertificateName(certificate.name)
                  .setQuotaBytes(quotaBytes == null ? 0 : quotaBytes)
                  .setReplicas(replicas == null ? 0 : replicas)
                  .build());
      if (!keyspaces.checkBinding(certificate.name).getAuthentication()) {
        TenantOptions.resetRoot(keyspaces, name, unknownPassword(), session().err());
      }
      var keyspace = keyspaces.describe(name);
      var changed = changes(keyspace.getSettings());
      if (!changed.equals(KeyspaceSettings.getDefaultInstance())) {
        keyspace = keyspaces.alter(name, changed);
      }
      warnOfTooFewCopies(keyspace);
      report(true);
    }

    /// A repeated command may have other settings.
    private KeyspaceSettings changes(KeyspaceSettings present) {
      var changed = KeyspaceSettings.newBuilder();
      if (quotaBytes != null && quotaBytes != present.getQuotaBytes()) {
        changed.setQuotaBytes(quotaBytes);
      }
      if (replicas != null && replicas != present.getReplicas()) {
        changed.setReplicas(replicas);
      }
      return changed.build();
    }

    /// Nobody learns it, so only certificates prove the keyspace's root.
    private static String unknownPassword() {
      var random = new byte[PASSWORD_BYTES];
      new SecureRandom().nextBytes(random);
      return HexFormat.of().formatHex(random);
    }
  }

  @Command(name = "bind", description = "Bind a certificate to an existing keyspace: NAME")
  static final class Bind extends Binding {
    @Option(
        names = "--as-user",
        paramLabel = "USER",
        description = "the keyspace user that the certificate authenticates as; default: root")
    private String user = "root";

    @Override
    public void run() {
      checkFormat();
      var _ = keyspaces().bind(name(), certificate.name, user);
      report(false);
    }
  }

  @Command(name = "unbind", description = "Block a bound certificate, and close its connections")
  static final class Unbind extends KeyspaceCommand.OfKeyspaces {
    @Mixin final CertificateOption certificate = new CertificateOption();

    @Option(
        names = "--forget",
        description = "remove the block, too: the certificate is like one that was never bound")
    private boolean forget;

    @Override
    public void run() {
      keyspaces().unbind(certificate.name, forget);
      if (format() == OutputFormat.SIMPLE) {
        var state = forget ? " is neither bound nor blocked" : " is blocked";
        out().line("Certificate " + ShownText.of(certificate.name) + state);
      }
    }
  }

  @Command(name = "list", description = "List the bound and the blocked certificates")
  static final class ListAll extends KeyspaceCommand.OfKeyspaces {
    @Override
    public void run() {
      var all = keyspaces().bindings();
      var message = ListBindingsResponse.newBuilder().addAllBindings(all).build();
      switch (format()) {
        case SIMPLE -> all.forEach(each -> out().line(String.join(", ", cells(each))));
        case FIELDS ->
            all.forEach(each ->
                new FieldsText(out(), false)
                    .quoted("Certificate", each.getCertificateName())
                    .quoted("Keyspace", each.getKeyspace())
                    .quoted("User", each.getUser()));
        case JSON -> out().line(JsonText.of(message));
        case PROTOBUF -> out().bytes(message.toByteString());
        case TABLE -> {
          var table = new TextTable("certificate", "keyspace", "user");
          all.forEach(each -> table.row(cells(each).toArray()));
          table.print(out());
        }
      }
    }

    private static List<String> cells(CertificateBinding binding) {
      boolean blocked = binding.getKeyspace().isEmpty();
      return List.of(
          ShownText.of(binding.getCertificateName()),
          blocked ? "(blocked)" : binding.getKeyspace(),
          blocked ? "-" : ShownText.of(binding.getUser()));
    }
  }
}
