"""`scaleDownGuard` with running members: a rendering with fewer replicas, and then the steps of its rejection."""

import re
import shlex

import pytest

from release import NAME, Release
from standin.support import until


def test_a_rendering_with_fewer_replicas_keeps_the_quorum(kubernetes):
    release = Release(*kubernetes, "guarded", {"scaleDownGuard": True})
    release.sync()
    release.settle(3)
    release.concord("keyspace create parts --shards=2")
    release.concord("put key value --keyspace=parts")
    pods = release.ready()

    with pytest.raises(AssertionError, match="fewer pods could lose the quorum") as rejection:
        release.apply_rendering(replicas=1)
    assert release.ready() == pods
    release.concord("put key later --keyspace=parts")

    shrink, scale = (shlex.split(re.sub(r"\bN\b", "1", each)) for each in re.findall("`(.*?)`", str(rejection.value)))
    assert shrink[:4] == ["kubectl", "exec", f"{NAME}-0", "--"]
    until("the members are removed", lambda: release.kubelet.execute(shrink[2], *shrink[4:]))
    release.kubectl(*scale[1:])
    release.sync()
    until("one pod", lambda: len(release.pods()) == 1)
    assert release.ready() == {f"{NAME}-0": pods[f"{NAME}-0"]}
    assert set(release.members()) == {f"{NAME}-0"}
    assert "later" in release.concord("get key --keyspace=parts")
    release.delete_namespace()
