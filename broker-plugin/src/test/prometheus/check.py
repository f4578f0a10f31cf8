"""Checks the dashboard and the alert rules in a Prometheus that scrapes the cluster of docs/examples/routers.sh.

check.py configure DIRECTORY PORT...  writes the manual's configuration for these loopback ports
check.py healthy PORT                 checks the Prometheus on this loopback port while all processes run
check.py degraded PORT                checks it while node n3 and a router are down
"""

import json
import re
import shutil
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[4]
GRAFANA = ROOT / "broker-plugin/src/main/grafana"
DASHBOARD = json.loads((GRAFANA / "jumpmq-dashboard.json").read_text())
PANELS = {panel["title"]: panel for panel in DASHBOARD["panels"] if panel["type"] != "row"}
VARIABLES = {"job": "jumpmq", "vhost": "/", "exchange": "orders", "queue": "tasks", "__rate_interval": "1m"}
TIMEOUT_SECONDS = 120

# What each panel's first query must show. Counting a replica or a node's view twice would change these values.
# The holding queue of the delayed message is replicated, but is not among the queues.
HEALTHY_VALUES = {"Nodes": 3, "Unreachable nodes": 0, "Queues": 6, "Buckets": 50, "Members": 2, "Delayed messages": 1, "Under-replicated queues": 0}
DEGRADED_VALUES = {"Nodes": 3, "Unreachable nodes": 1, "Queues": 6, "Keys down": 0, "Under-replicated queues": 7}
HEALTHY_ALERTS = ["JumpMqRingHasNoConsumers"]  # The example keeps the ring's messages, to count them at the end.
DEGRADED_ALERTS = sorted([*HEALTHY_ALERTS, "JumpMqNodeUnreachable", "JumpMqQueuesUnderReplicated", "JumpMqRoutersAreDown", "JumpMqTargetDown"])

# These are right to warn of an overloaded test machine, for longer than the check can wait.
SLOW_MACHINE_ALERTS = {"JumpMqFlushesAreSlow", "JumpMqFollowerLags", "JumpMqFollowersFlap"}

Json = dict[str, Any]


def configure(directory: Path, ports: list[str]) -> None:
    (text,) = re.findall(r"```yaml\n(.*?)```", (ROOT / "docs/operate/monitoring.md").read_text(), re.DOTALL)
    targets = json.dumps([f"127.0.0.1:{port}" for port in ports])
    text, count = re.subn(r"targets: \[.*\]", f"targets: {targets}", text)
    if count != 1 or text.count("targets") != 1:
        sys.exit("docs/operate/monitoring.md must have one list of targets, on one line")
    (directory / "prometheus.yml").write_text(text.replace("15s", "3s"))
    shutil.copy(GRAFANA / "jumpmq-alerts.yml", directory)


class Prometheus:
    def __init__(self, port: str) -> None:
        self.url = f"http://127.0.0.1:{port}/api/v1/"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))

    def get(self, path: str, parameters: dict[str, str] | None = None) -> Any:
        try:
            with self.opener.open(f"{self.url}{path}?{urllib.parse.urlencode(parameters or {})}", timeout=30) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise OSError(f"{path} {parameters}: {error.read().decode()}") from error

    def query(self, expression: str) -> list[Json]:
        """The series that have a value. Expands the dashboard's variables."""
        result = self.get("query", {"query": expand(expression)})["result"]
        return [series for series in result if series["value"][1] != "NaN"]


def expand(expression: str) -> str:
    return re.sub(r"\$([a-z_]+)", lambda variable: VARIABLES[variable[1]], expression)


def labels_in(text: str) -> set[str]:
    """The labels that a legend or an annotation shows."""
    return set(re.findall(r"{{(?: \$labels\.)?(\w+) ?}}", text))


def name_problems(prometheus: Prometheus, expression: str, shown: set[str]) -> Iterator[str]:
    """Prometheus treats an unknown metric or label as empty, so a misspelling could hide in a query that has data."""
    known: set[str] = set()
    for selector in re.findall(r"\b(?:up|(?:jumpmq|rabbitmq)_\w+)\b(?:{.*?})?", expression):
        found = prometheus.query(selector)
        known.update(label for series in found for label in series["metric"])
        if not found:
            yield f"no series matches {selector}"
    grouped = re.findall(r"\b(?:by|on|ignoring) ?\((.*?)\)", expression)
    used = set(re.findall(r"\w+", " ".join(grouped)) + re.findall(r'(\w+)(?:=|!=|=~|!~)"', expression))
    for label in sorted((used | shown) - known):
        yield f"no metric has the label {label} in {expression}"


def without_thresholds(expression: str) -> str:
    """Makes every condition true, so that the result has the series and labels that the alert would have."""
    return re.sub(r" (==|>=|>|<) ", r" \1 bool ", re.sub(r"\s+", " ", expression)).replace(" unless ", " and ")


def dashboard_problems(prometheus: Prometheus) -> Iterator[str]:
    for variable in DASHBOARD["templating"]["list"]:
        if variable["type"] == "query":
            ((selector, label),) = re.findall(r"^label_values\((.*), (\w+)\)$", variable["query"])
            values = prometheus.get(f"label/{label}/values", {"match[]": expand(selector)})
            if values != [VARIABLES[variable["name"]]]:
                yield f"variable {variable['name']} offers {values}"
    for annotation in DASHBOARD["annotations"]["list"]:
        if not prometheus.query(without_thresholds(annotation["expr"])):
            yield f"annotation '{annotation['name']}' has no data"
    for title, panel in PANELS.items():
        for target in panel["targets"]:
            yield from name_problems(prometheus, target["expr"], labels_in(target.get("legendFormat", "")))
            count = len(prometheus.query(target["expr"]))
            if count == 0 or (count > 1 and panel["type"] == "stat"):
                yield f"panel '{title}' has {count} series for {target['expr']}"


def rule_problems(prometheus: Prometheus) -> Iterator[str]:
    rules = [rule for group in prometheus.get("rules")["groups"] for rule in group["rules"]]
    if not rules:
        yield "Prometheus has loaded no rules"
    for rule in rules:
        if rule["health"] != "ok":
            yield f"{rule['name']} has the health '{rule['health']}' {rule.get('lastError', '')}"
        if "jumpmq_queue_problem" in rule["query"]:
            continue  # A healthy cluster has no such series. jumpmq-alerts-test.yml checks the rule.
        shown = labels_in(" ".join(rule["annotations"].values()))
        yield from name_problems(prometheus, rule["query"], shown)
        result = prometheus.query(without_thresholds(rule["query"]))
        if not result or any(not shown <= series["metric"].keys() for series in result):
            yield f"{rule['name']} cannot fire with the labels {sorted(shown)}: {result}"


def state_problems(prometheus: Prometheus, values: dict[str, int], alerts: list[str]) -> Iterator[str]:
    for title, value in values.items():
        found = [float(series["value"][1]) for series in prometheus.query(PANELS[title]["targets"][0]["expr"])]
        if found != [value]:
            yield f"panel '{title}' shows {found}, not {value}"
    names = [alert["labels"]["alertname"] for alert in prometheus.get("alerts")["alerts"]]
    active = sorted(name for name in names if name not in SLOW_MACHINE_ALERTS)
    if active != alerts:
        yield f"the alerts {active} are pending or firing, not {alerts}"


def await_none(problems: Callable[[], Iterator[str]]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while True:
        try:
            if not any(problems()):
                return
            if time.monotonic() > deadline:
                sys.exit("\n".join(["The dashboard or the alert rules are wrong:", *problems()]))
        except OSError:
            if time.monotonic() > deadline:
                raise
        time.sleep(1)


def main(arguments: list[str]) -> None:
    match arguments:
        case ["configure", directory, *ports]:
            configure(Path(directory), ports)
        case ["healthy", port]:
            prometheus = Prometheus(port)
            await_none(lambda: dashboard_problems(prometheus))
            await_none(lambda: rule_problems(prometheus))
            await_none(lambda: state_problems(prometheus, HEALTHY_VALUES, HEALTHY_ALERTS))
            print(f"All {len(PANELS)} panels have data, every rule finds its metrics, and only these alerts are pending:", *HEALTHY_ALERTS)
        case ["degraded", port]:
            await_none(lambda: state_problems(Prometheus(port), DEGRADED_VALUES, DEGRADED_ALERTS))
            print("Pending or firing:", *DEGRADED_ALERTS)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main(sys.argv[1:])
