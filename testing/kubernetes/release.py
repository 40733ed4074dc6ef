"""A release of the chart, through the real helm and kubectl."""

import base64
import json

import yaml
from concordkv import Client, Tls

from charts import CHART
from standin.api import CORE
from standin.support import WORK, run, until

NAME = "concord"


class Release:
    def __init__(self, api, kubelet, namespace, values):
        self.api, self.kubelet, self.namespace, self.values = api, kubelet, namespace, values
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        api.call("POST", f"{CORE}/namespaces", {"metadata": {"name": namespace, "labels": labels}})

    def kubectl(self, *words, stdin=""):
        return run("kubectl", "--namespace", self.namespace, *words, stdin=stdin)

    def helm(self, *words, stdin=""):
        return run("helm", "--namespace", self.namespace, *words, stdin=stdin)

    def apply(self, verb, *flags, chart=CHART, **changes):
        """Runs `helm install` or `helm upgrade`."""
        self.values |= changes
        self.helm(verb, NAME, chart, "--values=-", *flags, stdin=yaml.safe_dump(self.values))

    def apply_rendering(self, *flags, chart=CHART, **changes):
        """Runs `helm template | kubectl apply`, with the request to bootstrap."""
        self.values |= {"bootstrap": {"enabled": True}} | changes
        rendered = self.helm("template", NAME, chart, "--values=-", *flags, stdin=yaml.safe_dump(self.values))
        self.kubectl("apply", "--filename=-", stdin=rendered)

    def sync(self, *flags, **changes):
        """Applies a rendering, and waits for the Jobs."""
        self.apply_rendering(*flags, **changes)
        jobs = f"/apis/batch/v1/namespaces/{self.namespace}/jobs"
        until(
            "all Jobs succeed",
            lambda: all(job["status"].get("succeeded") for job in self.api.call("GET", jobs)["items"]),
        )

    def names(self, kind):
        return set(self.kubectl("get", kind, "--output=jsonpath={.items[*].metadata.name}").split())

    def secrets(self):
        """The content of all Secrets but Helm's records."""
        listed = self.api.call("GET", f"{CORE}/namespaces/{self.namespace}/secrets")["items"]
        return {each["metadata"]["name"]: each["data"] for each in listed if "tls.crt" in each["data"]}

    def delete_namespace(self):
        self.api.call("DELETE", f"{CORE}/namespaces/{self.namespace}")

    def apply_and_wait(self, verb, **changes):
        self.apply(verb, "--wait", **changes)

    def uninstall(self):
        self.helm("uninstall", NAME, "--wait")
        until("no pod is left", lambda: not self.pods())

    def concord(self, line, pod=0):
        patience = ["CONCORD_DIAL_TIMEOUT=30s", "CONCORD_COMMAND_TIMEOUT=60s"]
        return self.kubelet.execute(f"{NAME}-{pod}", "env", *patience, "concord", *line.split())

    def members(self, pod=0):
        """The ids of the voters by name. Fails if there is a learner, or a name twice."""
        listed = json.loads(self.concord("member list -w json", pod))["members"]
        assert not any(each.get("isLearner") for each in listed), listed
        members = {each.get("name"): each["ID"] for each in listed}
        assert len(members) == len(listed), listed
        return members

    def pods(self):
        """The pods of the members by name."""
        listed = self.api.call("GET", f"{CORE}/namespaces/{self.namespace}/pods")["items"]
        members = [each for each in listed if each["metadata"]["labels"].get("app.kubernetes.io/component") == "member"]
        return {each["metadata"]["name"]: each for each in members}

    def ready(self):
        """The uids of the ready pods by name."""
        return {
            name: pod["metadata"]["uid"]
            for name, pod in self.pods().items()
            if "deletionTimestamp" not in pod["metadata"]
            and any(
                each["type"] == "Ready" and each["status"] == "True" for each in pod["status"].get("conditions", [])
            )
        }

    def settle(self, count):
        """Waits until exactly `count` pods exist, and they are all members and can each be stopped."""
        names = {f"{NAME}-{number}" for number in range(count)}
        until(f"{count} ready pods", lambda: set(self.pods()) == names == set(self.ready()))
        until(f"{count} members", lambda: set(self.members()) == names)
        until("current replicas", lambda: self.concord(f"member can-stop {NAME}-0"))

    def lose_volume(self, number):
        self.kubectl("delete", "--wait=false", f"pvc/data-{NAME}-{number}", f"pod/{NAME}-{number}")

    def secret(self, name):
        data = self.api.call("GET", f"{CORE}/namespaces/{self.namespace}/secrets/{NAME}-{name}")["data"]
        return {file: base64.b64decode(content) for file, content in data.items()}

    def tls(self, secret):
        directory = WORK / "run/clients" / self.namespace / secret
        if not directory.exists():
            directory.mkdir(parents=True)
            for file, content in self.secret(secret).items():
                (directory / file).write_bytes(content)
        return Tls(ca=str(directory / "ca.crt"), cert=str(directory / "tls.crt"), key=str(directory / "tls.key"))

    def client(self, secret, **options):
        """Connects through the service, as an application does."""
        return Client(f"https://{NAME}.{self.namespace}.svc:2379", tls=self.tls(secret), proxy="none", **options)
