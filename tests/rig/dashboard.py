"""The packaged Grafana dashboard."""
import json
from typing import Any

from rig.harness import ROOT

DASHBOARD = json.loads((ROOT / "packaging/dashboards/conductord.json").read_text())
FIRST_ROW = [panel for panel in DASHBOARD["panels"] if panel["type"] != "row"]
ROWS = [panel for panel in DASHBOARD["panels"] if panel["type"] == "row"]
PANELS: dict[str, dict[str, Any]] = {panel["title"]: panel for panel in (*FIRST_ROW, *(panel for row in ROWS for panel in row["panels"]))}


def queries(title: str, job: str, rate_interval: str) -> list[str]:
    """With Grafana's variables filled in."""
    return [target["expr"].replace("$job", job).replace("$__range", "1h").replace("$__rate_interval", rate_interval)
            for target in PANELS[title]["targets"]]
