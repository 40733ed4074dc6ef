"""The chart, alone and as a dependency."""

import shutil

import yaml

from standin.support import ROOT

CHART = ROOT / "deploy/helm/concordkv"


def parent_chart(directory, *aliases, chart=CHART):
    """Writes the chart of an application with a dependency for each alias."""
    shutil.copytree(chart, directory / "charts/concordkv")
    (directory / "templates").mkdir()
    needs = [{"name": "concordkv", "version": "*", "alias": each, "condition": f"{each}.enabled"} for each in aliases]
    description = {"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": needs}
    (directory / "Chart.yaml").write_text(yaml.safe_dump(description))
    return directory
