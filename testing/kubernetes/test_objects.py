"""The objects of a release under Helm and kubectl. Only the hooks that call the API server run, and no member."""

import concurrent.futures
import itertools
import json

import pytest

from charts import CHART
from release import NAME, Release
from standin.support import WORK, run, until

GRANTS = [{"access": "read", "prefix": "/"}]
SHRINK_HOOK = "--show-only=templates/shrink-hook.yaml"
SCENARIOS = []


def scenario(function):
    SCENARIOS.append(function)
    return function


@pytest.fixture(scope="module")
def outcomes(kubernetes, tmp_path_factory, request):
    """The scenarios mostly wait for controllers, so they run concurrently, each in its own namespace."""
    api, kubelet = kubernetes
    numbers = itertools.count()

    def play(function, directory):
        release = Release(api, kubelet, f"objects-{next(numbers)}", {})
        kubelet.without_programs.add(release.namespace)
        function(release, directory)
        release.delete_namespace()

    selected = [item.callspec.params["function"] for item in request.session.items if item.module is request.module]
    with concurrent.futures.ThreadPoolExecutor(5) as pool:
        yield {each: pool.submit(play, each, tmp_path_factory.mktemp("objects")) for each in selected}


def specification(release):
    return json.loads(release.kubectl("get", "statefulset", NAME, "--output=json"))["spec"]


def is_guarded(release, name=NAME):
    """Returns whether the API server would reject a StatefulSet without replicas."""
    try:
        release.kubectl("patch", "statefulset", name, "--dry-run=server", '--patch={"spec":{"replicas":0}}')
    except AssertionError as error:
        if "fewer pods could lose the quorum" not in str(error):
            raise
        return True
    return False


def verify(release, directory, *secrets):
    (directory / "ca.crt").write_bytes(release.secret("ca")["tls.crt"])
    for files in map(release.secret, secrets):
        assert files["ca.crt"] == (directory / "ca.crt").read_bytes()
        run("openssl", "verify", "-x509_strict", "-CAfile", directory / "ca.crt", stdin=files["tls.crt"].decode())


@scenario
def a_scale_down_fails_while_the_members_are_silent(release, _):
    def fails(hook, action):
        with pytest.raises(AssertionError, match=hook):
            action()
        failed = ["get", "job", f"{NAME}-shrink", "--output=jsonpath={.status.failed}"]
        until("the hook fails", lambda: release.kubectl(*failed))
        assert len(release.pods()) == 3

    release.apply("install", replicas=1)
    release.apply("upgrade", replicas=3)
    fails("shrink|timed out", lambda: release.helm("rollback", NAME, "--timeout=30s"))
    release.helm("rollback", NAME, "2")
    release.kubectl("delete", "statefulset", NAME, "--cascade=orphan")
    fails("pre-upgrade", lambda: release.apply("upgrade", "--timeout=30s", replicas=2))
    release.apply("upgrade", replicas=3)


@scenario
def a_rendered_scale_down_fails_without_members_and_its_revert_fences_it(release, _):
    def logged(text):
        pods = [name for name in release.names("pods") if "-shrink-" in name]
        return any(text in log.read_text() for name in pods for log in (WORK / "run/pods").glob(f"{name}-*.log"))

    release.sync(replicas=2)
    release.apply_rendering("--no-hooks", replicas=1)
    until("one pod", lambda: len(release.pods()) == 1)
    release.apply_rendering()
    until("the Job fails", lambda: logged("without a quorum"))
    release.apply_rendering(replicas=2)
    until("the Job is fenced", lambda: logged("superseded"))


@scenario
def the_guard_rejects_only_fewer_replicas_of_its_release(release, _):
    neighbor = Release(release.api, release.kubelet, f"{release.namespace}-neighbor", {})
    release.kubelet.without_programs.add(neighbor.namespace)
    neighbor.apply_rendering("--no-hooks", replicas=2)
    release.apply_rendering("--no-hooks", "--set=fullnameOverride=other", replicas=2)
    release.apply_rendering("--no-hooks", scaleDownGuard=True)
    until("the policy is in force", lambda: is_guarded(release))

    rendered = release.helm("template", NAME, CHART, "--no-hooks", "--set=replicas=1,scaleDownGuard=true")
    for command in (["apply"], ["apply", "--server-side", "--force-conflicts"], ["replace"]):
        with pytest.raises(AssertionError, match="fewer pods could lose the quorum"):
            release.kubectl(*command, "--filename=-", stdin=rendered)
    assert specification(release)["replicas"] == 2

    assert not is_guarded(release, "other")
    neighbor.apply_rendering("--no-hooks", replicas=1)
    release.apply_rendering("--no-hooks", image={"tag": "next"})
    release.apply_rendering("--no-hooks", replicas=3)
    neighbor.delete_namespace()


@scenario
def only_a_rendering_with_the_guard_needs_cluster_wide_permissions(release, _):
    def apply(*flags):
        rendered = release.helm("template", NAME, CHART, "--set=replicas=1", *flags)
        release.kubectl("apply", "--as=dev", "--filename=-", stdin=rendered)

    everything = {"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}
    roles = f"/apis/rbac.authorization.k8s.io/v1/namespaces/{release.namespace}/roles"
    release.api.call("POST", roles, {"metadata": {"name": "dev"}, "rules": [everything]})
    release.kubectl("create", "rolebinding", "dev", "--role=dev", "--user=dev")
    apply()
    with pytest.raises(AssertionError, match="validatingadmissionpolicies.* is forbidden"):
        apply("--set=scaleDownGuard=true")

    release.apply_rendering("--show-only=templates/scale-down-guard.yaml", scaleDownGuard=True)
    until("the administrator's policy is in force", lambda: is_guarded(release))
    apply()


@scenario
def an_upgrade_cancels_an_abandoned_scale_down(release, _):
    release.apply("install", replicas=2)
    with pytest.raises(AssertionError, match="pre-upgrade"):
        release.apply("upgrade", "--timeout=15s", "--set=replicas=1,nodeSelector.missing=node")
    assert f"{NAME}-shrink" in release.names("jobs")
    release.apply("upgrade")
    assert f"{NAME}-shrink" not in release.names("jobs")


@scenario
def the_quota_follows_a_volume_expansion(release, _):
    release.apply("install", replicas=1)
    until("a pod", release.pods)
    release.kubectl("delete", "statefulset", NAME, "--cascade=orphan")
    release.apply("upgrade", storage={"size": "25G"})
    quota = {"name": "CONCORD_QUOTA_BACKEND_BYTES", "value": "4000000000"}
    assert quota in specification(release)["template"]["spec"]["containers"][0]["env"]


@scenario
def only_a_deleted_secret_changes(release, directory):
    release.apply("install")
    first = release.secrets()
    release.kubectl("delete", "secret", f"{NAME}-root")
    release.apply("upgrade")
    second = release.secrets()
    assert {name for name in first if first[name] != second[name]} == {f"{NAME}-root"}
    verify(release, directory, "member", "root")
    release.apply("upgrade", tls={"source": "existing"})
    release.helm("rollback", NAME, "1")
    with pytest.raises(AssertionError, match="would replace the cluster concord"):
        release.apply("upgrade", "--set=fullnameOverride=other")
    release.uninstall()
    assert release.secrets() == second
    assert not release.names("roles")


@scenario
def repeated_renderings_keep_the_certificates(release, directory):
    # Argo CD runs this hook before the installation, too.
    release.sync(SHRINK_HOOK)
    release.sync()
    first = release.secrets()
    release.sync()
    release.sync(users={"app": GRANTS}, image={"tag": "next"})
    assert first.items() <= release.secrets().items()
    verify(release, directory, "member", "root", "user-app")


@pytest.mark.parametrize("function", SCENARIOS)
def test_scenario(outcomes, function):
    outcomes[function].result()
