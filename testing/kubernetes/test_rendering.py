"""Lints and renders the chart. These tests need no cluster."""

import re

import pytest
import yaml

from charts import CHART, parent_chart
from manual import blocks
from standin.support import ROOT, run

UNSUPPORTED_FLAGS = ROOT / "member/src/main/java/io/concordkv/member/config/UnsupportedFlags.java"
FIRST_APPLY = {"bootstrap": {"enabled": True}}
EVERYTHING = FIRST_APPLY | {
    "tls": {"source": "cert-manager", "dnsNames": ["kv.example.com"]},
    "users": {"123": [{"access": "read", "prefix": "/a: b/$(HOME)\n"}]},
    "monitoring": {"serviceMonitor": True, "alerts": True, "labels": {"release": "prometheus"}},
    "backup": {"target": "s3://bucket/prod?region=eu&profile=x", "adopt": True},
    "settings": {"authenticators": {"a": {"b": "$c"}}, "peer-transport": "grpc", "quota-backend-bytes": 8589934592},
    "spread": {"nodes": "preferred", "zones": "required"},
    "nodeSelector": {"disk": "ssd"},
    "tolerations": [{"operator": "Exists"}],
    "podAnnotations": {"a": "b"},
    "image": {"pullSecrets": [{"name": "registry"}], "digest": "sha256:" + "a" * 64},
    "imagePullSecrets": [{"name": "mirror"}],
    "global": {"imagePullSecrets": ["mirror", {"name": "parent"}]},
    "commonLabels": {"team": "a"},
    "commonAnnotations": {"owner": "b"},
    "podLabels": {"tier": "data", "app.kubernetes.io/instance": "other"},
    "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": []}},
    "topologySpreadConstraints": [{"topologyKey": "rack"}],
    "securityContext": {"readOnlyRootFilesystem": False},
    "service": {"type": "NodePort", "port": 443, "nodePort": 30379, "annotations": {"c": "d"}},
    "serviceAccount": {"create": True},
    "networkPolicy": {"metricsFrom": [{"podSelector": {}}], "clientsFrom": [{"namespaceSelector": {}}]},
}


def render(values, *flags, name="concord", chart=CHART):
    text = run("helm", "template", name, chart, "--values=-", *flags, stdin=yaml.safe_dump(values))
    return [each for each in yaml.safe_load_all(text) if each]


def find(objects, kind, name=""):
    (found,) = [each for each in objects if each["kind"] == kind and name in each["metadata"]["name"]]
    return found


def steps(objects):
    pods = [each["spec"]["template"]["spec"] for each in objects if each["kind"] == "Job"]
    return {each["name"]: each["command"] for pod in pods for each in pod.get("initContainers", []) + pod["containers"]}


def variables(objects):
    (container,) = find(objects, "StatefulSet")["spec"]["template"]["spec"]["containers"]
    return {each["name"]: each.get("value") for each in container["env"]}


@pytest.mark.parametrize("values", [{}, EVERYTHING, yaml.safe_load(blocks("kubernetes.md", "Installing")[0])])
def test_the_linter_finds_nothing(values, tmp_path):
    (tmp_path / "values.yaml").write_text(yaml.safe_dump(values))
    assert "WARNING" not in run("helm", "lint", "--strict", CHART, "--values", tmp_path / "values.yaml")


def test_the_chart_has_the_version_of_the_project():
    version = re.search(r"<version>([\d.]+)", (ROOT / "pom.xml").read_text())[1]
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == version


def test_values_stay_text_and_numbers_keep_their_digits():
    objects = render(EVERYTHING)
    assert steps(objects)["setup"][-2] == "--grant=123:read:/a: b/$$(HOME)\n"
    assert "--peer-transport=grpc" in steps(objects)["init"]
    assert variables(objects)["CONCORD_QUOTA_BACKEND_BYTES"] == "8589934592"
    assert variables(objects)["CONCORD_AUTHENTICATORS"] == '{"a":{"b":"$$c"}}'
    assert find(objects, "Certificate", "user-123")["spec"]["commonName"] == "123"


def test_the_usual_values_reach_all_objects_and_no_selector():
    objects = render(EVERYTHING | {"tls": {}}) + render(EVERYTHING, "--show-only=templates/cert-manager.yaml")
    for each in objects:
        assert (each["metadata"]["labels"]["team"], each["metadata"]["annotations"]["owner"]) == ("a", "b")
        if pod := each.get("spec", {}).get("template"):
            assert (
                pod["metadata"]["labels"].items() >= {"tier": "data", "app.kubernetes.io/instance": "concord"}.items()
            )
            assert pod["spec"]["imagePullSecrets"] == [{"name": "registry"}, {"name": "mirror"}, {"name": "parent"}]
            assert pod["spec"]["automountServiceAccountToken"] == (pod["spec"]["serviceAccountName"] != "concord")
            (container,) = pod["spec"]["containers"]
            assert container["image"].endswith("@" + EVERYTHING["image"]["digest"])
            assert not container["securityContext"]["readOnlyRootFilesystem"]
    members, plain = (find(each, "StatefulSet")["spec"] for each in (objects, render({})))
    assert all(members[key] == plain[key] for key in ("selector", "volumeClaimTemplates"))
    pod = members["template"]["spec"]
    assert set(pod["affinity"]) == {"nodeAffinity", "podAntiAffinity"}
    assert pod["topologySpreadConstraints"] == [{"topologyKey": "rack", "labelSelector": members["selector"]}]
    (service,) = [each for each in objects if each.get("spec", {}).get("type") == "NodePort"]
    assert service["spec"]["ports"] == [{"name": "client", "port": 443, "targetPort": 2379, "nodePort": 30379}]
    clients, peers, metrics = (rule["from"] for rule in find(objects, "NetworkPolicy")["spec"]["ingress"])
    assert (clients, metrics) == ([{"namespaceSelector": {}}, *peers], [{"podSelector": {}}])


def test_a_member_starts_without_the_secret_of_root():
    volumes = find(render({}), "StatefulSet")["spec"]["template"]["spec"]["volumes"]
    assert [each["name"] for each in volumes if each.get("secret", {}).get("optional")] == ["root-tls"]


def metrics_sources(values):
    rules = find(render(values), "NetworkPolicy")["spec"]["ingress"]
    (rule,) = [each for each in rules if each["ports"] == [{"port": 2381}]]
    return rule.get("from")


def test_only_the_pods_of_a_release_reach_its_metrics():
    (own,) = metrics_sources({})
    assert own["podSelector"]["matchLabels"]["app.kubernetes.io/instance"] == "concord"
    assert metrics_sources(EVERYTHING) == EVERYTHING["networkPolicy"]["metricsFrom"]


def test_the_documented_rendering_rejects_fewer_replicas():
    flags = re.findall(
        r"--(?:set|namespace)=\S+",
        (ROOT / "docs/reference/helm-chart.md").read_text().split("| kubectl apply")[0].split("helm template")[-1],
    )
    objects = render({}, *flags)
    policy, binding = find(objects, "ValidatingAdmissionPolicy"), find(objects, "ValidatingAdmissionPolicyBinding")
    (rule,) = policy["spec"]["matchConstraints"]["resourceRules"]
    assert (rule["resources"], rule["resourceNames"]) == (["statefulsets"], ["concord"])
    assert policy["spec"]["matchConstraints"]["namespaceSelector"]["matchLabels"] == {
        "kubernetes.io/metadata.name": "store"
    }
    assert policy["spec"]["validations"][0]["expression"] == "object.spec.replicas >= oldObject.spec.replicas"
    assert binding["spec"] == {"policyName": policy["metadata"]["name"], "validationActions": ["Deny"]}


def test_optional_objects_can_be_omitted():
    objects = render({"rbac": {"create": False}, "podDisruptionBudget": {"enabled": False}})
    assert {each["kind"] for each in objects} == {"ConfigMap", "NetworkPolicy", "Service", "StatefulSet", "Job"}


def test_hooks_can_have_an_existing_account_of_their_own():
    objects = render({"rbac": {"create": False, "serviceAccountName": "hooks"}, "serviceAccount": {"create": True}})
    pods = [each["spec"]["template"]["spec"] for each in objects if each["kind"] in ("Job", "StatefulSet")]
    accounts = {(pod["serviceAccountName"], pod["automountServiceAccountToken"]) for pod in pods}
    assert accounts == {("hooks", True), ("concord", False)}


def test_null_is_an_empty_list_of_names():
    assert steps(render({"tls": {"dnsNames": None}}))["certs"] == steps(render({}))["certs"]


@pytest.mark.parametrize("change", [{"users": {}}, {"replicas": 5}, {"backup": EVERYTHING["backup"] | {"keep": "2w"}}])
def test_no_step_of_a_superseded_setup_runs(change):
    def start(command, applied):
        checksum = find(applied, "ConfigMap")["data"]["checksum"]
        fence = [word.replace("$$", "$") for word in command[:5]]
        return run("env", f"SETUP_CHECKSUM={checksum}", *fence, "echo", "started")

    old, new = render(EVERYTHING), render(EVERYTHING | change)
    for job in ("first", "setup"):
        for command in steps([find(old, "Job", job)]).values():
            assert "started" in start(command, old)
            with pytest.raises(AssertionError, match="(?m)superseded this Job: delete it$"):
                start(command, new)


def test_dependencies_have_their_own_names(tmp_path):
    parent = parent_chart(tmp_path, "kv", "myLocks")

    def names(**values):
        objects = render(values, name="shop", chart=parent)
        assert len({(each["kind"], each["metadata"]["name"]) for each in objects}) == len(objects)
        return {each["metadata"]["name"] for each in objects if each["kind"] == "StatefulSet"}

    assert names() == {"shop-kv", "shop-mylocks"}
    assert names(kv={"enabled": False}) == {"shop-mylocks"}
    assert names(kv={"nameOverride": "a"}, myLocks={"fullnameOverride": "b"}) == {"shop-a", "b"}
    with pytest.raises(AssertionError, match="two dependencies"):
        names(myLocks={"nameOverride": "kv"})
    with pytest.raises(AssertionError, match="set kv.fullnameOverride"):
        names(kv={"enabled": True, "tls": {"source": "existing"}})


@pytest.mark.parametrize("size, disk", [("20Gi", 20 << 30), ("10.5G", 10.5e9), ("10000000000", 1e10), ("1Ti", 1 << 40)])
def test_the_quota_fits_the_volume(size, disk):
    quota = int(variables(render(FIRST_APPLY | {"storage": {"size": size}}))["CONCORD_QUOTA_BACKEND_BYTES"])
    assert quota == min(8 << 30, int((disk - 3e9) / 5.5))


@pytest.mark.parametrize("bootstrap", [{}, {"enabled": False}, {"enabled": True, "restoreFrom": "s3://bucket"}])
def test_unknown_data_gets_the_largest_quota(bootstrap):
    assert variables(render({"bootstrap": bootstrap}))["CONCORD_QUOTA_BACKEND_BYTES"] == str(8 << 30)


def test_a_safety_switch_of_1_2_is_accepted_only_with_its_safe_value():
    switches = re.findall(r'"([-\w]+)",\s+new Fixed\(\s*(true|false)', UNSUPPORTED_FLAGS.read_text())
    assert len(switches) == 7
    safe = {name: value == "true" for name, value in switches}
    assert render({"settings": safe, "env": [{"name": "CONCORD_PROXY_FROM_ENV", "value": "true"}]})
    plain = variables(render({}))
    for name, value in safe.items():
        assert "CONCORD_" + name.upper().replace("-", "_") not in plain
        with pytest.raises(AssertionError, match=f"remove settings.{name}"):
            render({"settings": {name: not value}})


def test_the_jvm_options_of_members_leave_commands_in_their_pods_alone():
    rendered = variables(render({"settings": {"server-java-opts": "-Xmx1g"}}))
    assert rendered["CONCORD_SERVER_JAVA_OPTS"] == "-Xmx1g"
    assert "CONCORD_JAVA_OPTS" not in rendered


def test_the_chart_knows_the_settings_of_the_server():
    documented = re.findall(r"(?m)^\| `--([-\w]+)`", (ROOT / "docs/reference/settings.md").read_text())
    of_etcd = re.findall(r'entry\("([-\w]+)"', UNSUPPORTED_FLAGS.read_text())
    launcher = ["java-opts", "server-java-opts"]
    others = [*launcher, "command-timeout", "dial-timeout", "experimental-snapshot-catch-up-entries"]
    assert set((CHART / "files/settings.txt").read_text().split()) == {*documented, *of_etcd, *others}


def test_alerts_select_only_our_jobs():
    def selectors(rules):
        text = " ".join(rule["expr"] for group in rules["groups"] for rule in group["rules"])
        found = re.findall(r"\b(up\b|(?:concord|etcd|grpc_server|process)\w*_\w+)(\{.*?})?", text)
        assert len(found) > 40
        return found

    plain = yaml.safe_load((ROOT / "deploy/monitoring/alerts.yaml").read_text())
    assert find(render({"monitoring": {"alerts": True}}), "PrometheusRule")["spec"] == plain
    assert all(name.startswith("concord") or 'job=~".*concord.*"' in labels for name, labels in selectors(plain))
    objects = render(EVERYTHING)
    job = find(objects, "ServiceMonitor")["spec"]["endpoints"][0]["relabelings"][0]["replacement"]
    assert all(f'job="{job}"' in labels for _, labels in selectors(find(objects, "PrometheusRule")["spec"]))


def test_only_the_first_setup_adopts_a_repository():
    objects = render(EVERYTHING)
    assert "--adopt" in steps([find(objects, "Job", "first")])["schedule"]
    hook = steps([find(objects, "Job", "setup")])
    assert list(hook) == ["await", "quorum", "setup", "schedule"]
    assert "--adopt" not in hook["schedule"]
    assert "--adopt" not in str(render(EVERYTHING, "--is-upgrade"))


@pytest.mark.parametrize("bootstrap", [{}, {"enabled": False}, {"restoreFrom": "s3://bucket"}])
def test_a_rendering_bootstraps_only_on_request(bootstrap):
    objects = render(EVERYTHING | {"bootstrap": bootstrap})
    assert "--adopt" not in str(objects)
    assert not {"init", "await"} & set(steps(objects))


@pytest.mark.parametrize("source", ["helm", "cert-manager", "existing"])
def test_two_renderings_are_equal(source):
    values = FIRST_APPLY | {"tls": {"source": source}}
    assert render(values) == render(values)


def test_the_longest_name_fits_the_limits_of_kubernetes():
    assert max(len(each["metadata"]["name"]) for each in render(FIRST_APPLY, name="a" * 45)) <= 63
    with pytest.raises(AssertionError, match="at most 45"):
        render({}, name="a" * 46)


@pytest.mark.parametrize(
    "values, error",
    [
        ({"settings": {"audit-log-directory": "/data"}}, "settings.audit-log-directory is unknown"),
        ({"settings": {"experimental-force-new-cluster": True}}, "remove settings.force-new-cluster"),
        ({"networkPolicy": {"metricsFrom": [{"namespace": "a"}]}}, "namespace"),
        ({"monitoring": {"serviceMonitor": True}}, "requires networkPolicy.metricsFrom"),
        ({"env": [{"name": "CONCORD_PROXY_FROM_ENV", "value": "no"}]}, "remove the variable CONCORD_PROXY_FROM_ENV"),
        ({"bootstrap": {"enabled": "yes"}}, "enabled"),
        ({"image": {"digest": "latest"}}, "digest"),
        ({"rbac": {"create": False}, "serviceAccount": {"create": True}}, "set rbac.serviceAccountName"),
        ({"rbac": {"serviceAccountName": "hooks"}}, "requires rbac.create=false"),
        ({"storage": {"size": "50GB"}}, "size"),
        ({"settings": {"quota-backend-bytes": "Auto"}}, "quota-backend-bytes"),
        ({"settings": None}, "schema.*settings"),
        ({"backup": {"every": "daily"}}, "every"),
        ({"service": {"nodePort": 30379}}, "service.nodePort requires"),
        ({"podAnnotations": {"a": True}}, "podAnnotations"),
        ({"replicas": 0}, "replicas"),
        ({"replicaCount": 5}, "replicaCount"),
        ({"users": {"root": [{"access": "read", "prefix": "/"}]}}, "root"),
        ({"users": {"app": [{"access": "read"}]}}, "prefix"),
        ({"users": {"app": [{"access": each, "prefix": "/"} for each in ("read", "write")]}}, "twice"),
        ({"bootstrap": {"restoreFrom": "/backups"}}, "volumeMounts"),
        ({"backup": {"target": "backups"}}, "target"),
        ({"backup": {"target": "/tmp/backups"}}, "volumeMounts"),
        ({"settings": {"force-new-cluster": True}}, "remove settings.force-new-cluster"),
        ({"settings": {"client-cert-auth": False}}, "remove settings.client-cert-auth"),
    ],
)
def test_a_wrong_value_is_named(values, error):
    with pytest.raises(AssertionError, match=f"(?s)Error.*{error}"):
        render(values)
