package io.concordkv.house;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/// Runs `packaging/release.sh` in a small repository with copies of the versioned files. Its build
/// steps fail if the variable `BROKEN` names them.
@EnabledOnOs(OS.LINUX)
final class ReleaseScriptIT {
  private static final String RELEASE = "packaging/release.sh 1.10.0";

  @TempDir Path root;

  @BeforeEach
  void createRepository() throws Exception {
    Files.writeString(
        root.resolve("Makefile"),
        """
        outdated:
        \t[ '$(BROKEN)' != outdated ]
        test:
        \techo new >$(NAMES)/api.txt
        \t$(if $(findstring release=1.10.0,$(OPTIONS)),git rev-parse HEAD >$(SAMPLES)/release-1.10.0.zip.base64)
        \t[ '$(BROKEN)' != test ]
        dist:
        \t[ '$(BROKEN)' != dist ]
        \t[ '$(BROKEN)' != tree ] || touch stray
        \techo 'concord version: 1.10.0' >target/built
        \techo "Git commit: $$(git rev-parse --short=12 HEAD)$(filter -dirty,$(BROKEN))" >>target/built
        \tcd target && sha256sum built >concordkv-1.10.0.sha256
        """);
    run(
        0,
        """
        tar -cC "$CHECKOUT" .gitignore pom.xml cli/pom.xml examples/junit/pom.xml examples/junit/README.md \
          packaging/release.sh packaging/version.sh packaging/README.md docs/README.md docs/operate/installation.md \
          clients/cpp/CMakeLists.txt clients/python/pyproject.toml clients/typescript/README.md \
          clients/typescript/package.json clients/typescript/package-lock.json \
          deploy/helm/concordkv/Chart.yaml | tar -x
        mkdir -p bin target cli/target $NAMES $SAMPLES
        echo 'cat target/built' >bin/concord && chmod +x bin/concord
        echo old | tee $NAMES/api.txt >$SAMPLES/release-1.8.0.zip.base64
        echo '## 1.10.0 (unreleased)' >CHANGELOG.md
        packaging/version.sh 1.9.77-SNAPSHOT
        git init -q && git config user.name Test && git config user.email test@example.com
        git add . && git commit -qm start
        """);
  }

  private String run(int exitCode, String script) throws Exception {
    var builder = new ProcessBuilder("sh", "-ec", script).directory(root.toFile());
    var variables = builder.environment();
    variables.keySet().removeIf(name -> !name.equals("PATH"));
    variables.put("CHECKOUT", ProjectLayout.checkout().toAbsolutePath().toString());
    variables.put("NAMES", "testing/rules/src/test/resources/released");
    variables.put("SAMPLES", "testing/system/src/test/resources/released");
    var process = builder.redirectErrorStream(true).start();
    var output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  @Test
  void a_release_commits_one_version_and_can_be_repeated_until_it_is_tagged() throws Exception {
    assertThat(run(0, RELEASE)).contains("git tag clients/go/v1.10.0", "1.10.1-SNAPSHOT");
    assertThat(run(0, "packaging/version.sh; git tag; git status -s")).isEqualTo("1.10.0\n");
    run(1, "git grep -F -e 1.9.77 -e '## 1.10.0 (unreleased)'");
    assertThat(root.resolve("cli/target")).doesNotExist();

    var fix = run(0, "git commit -qm fix --allow-empty; git rev-parse --short=12 HEAD").strip();
    assertThat(run(0, RELEASE)).contains("keeping", "built from commit " + fix);

    assertThat(run(1, "git tag v1.10.0; " + RELEASE)).contains("already tagged");
  }

  @Test
  void a_refusal_names_the_next_step_and_changes_nothing() throws Exception {
    for (var bad : new String[] {"", "1.10", "v1.10.0", "01.10.0", "1.10.0-SNAPSHOT"}) {
      assertThat(run(1, "packaging/release.sh " + bad)).contains("Give three numbers");
    }
    assertThat(run(1, "packaging/version.sh 2")).contains("not a version");
    assertThat(run(1, "packaging/release.sh 1.9.8")).contains("lower than 1.9.77");
    assertThat(run(1, "packaging/release.sh 1.11.0")).contains("'## 1.11.0 (unreleased)'");
    assertThat(run(1, "BROKEN=outdated " + RELEASE)).contains("could not be checked");
    assertThat(run(1, "touch new; " + RELEASE)).contains("commit or remove", "?? new");
    assertThat(run(0, "rm new; git status -s; git log --format=%s")).isEqualTo("start\n");

    run(0, "packaging/version.sh 1.7.0; git commit -qam lower");
    assertThat(run(1, "packaging/release.sh 1.7.0")).contains("lower than 1.8.0");
  }

  @Test
  void a_failed_release_leaves_no_partial_recording_and_can_be_repeated() throws Exception {
    assertThat(run(2, "BROKEN=test " + RELEASE)).contains("repeat  make release VERSION=1.10.0");
    assertThat(run(0, "git status -s; cat $NAMES/* $SAMPLES/*")).isEqualTo("old\nold\n");
    assertThat(run(2, "BROKEN=dist " + RELEASE)).doesNotContain("git tag");
    assertThat(run(1, "BROKEN=-dirty " + RELEASE)).contains("-dirty' instead of");
    assertThat(run(1, "BROKEN=tree " + RELEASE)).contains("files changed");
    assertThat(run(0, "rm stray; " + RELEASE)).contains("is ready");
  }

  @Test
  void a_different_or_missing_version_is_reported() throws Exception {
    assertThat(
            run(
                1,
                "sed -i 3s/1.9.77/1.9.7/ clients/typescript/package-lock.json; packaging/version.sh"))
        .contains("package-lock.json does not have version 1.9.77");
    assertThat(
            run(
                1,
                "git checkout -q .; sed -i /^appVersion/d deploy/helm/*/Chart.yaml; packaging/version.sh"))
        .contains("no version follows 'appVersion: '");
  }
}
