"""Evaluates the packaged rules and the dashboard's queries on given samples, with promtool."""
import json
import re
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path

from rig.prometheus import EVALUATION_S, RULES, UNITS

Labels = dict[str, str]
Answer = list[tuple[Labels, float]]
Samples = dict[int, float | str]  # by second; the text `stale` is a marker
SCRAPED = re.compile(r"(?<![:\w])(op_conductor_\w+|up)(?![:\w])(\{[^}]*\})?(?:\[(\d+)([smhd])\])?(?: offset (\d+)s)?")


def series(name: str, labels: Labels, samples: Samples) -> dict[str, str]:
    values, next_s = [], 0
    for second, value in sorted(samples.items()):
        values += [f"_x{second - next_s}"] * (second > next_s) + [str(value)]
        next_s = second + 1
    return {"series": name + "{" + ",".join(f'{key}="{value}"' for key, value in labels.items()) + "}", "values": " ".join(values)}


def delayed(text: str, lag_s: int) -> str:
    """promtool has each sample at its timestamp. This hides the scraped ones of the last `lag_s` from the queries in `text`."""
    def hide(found: re.Match[str]) -> str:
        name, labels, length, unit, offset = found.groups("")
        hidden = max(lag_s - int(offset or 0), 0)
        window = f"[{max(1000 * (int(length) * UNITS[unit] - hidden), 1)}ms]" if length else ""
        return f"{name}{labels}{window} offset {int(offset or 0) + hidden}s"
    return SCRAPED.sub(hide, text) if lag_s else text


def ask(samples: Iterable[dict[str, str]], questions: list[tuple[str, int]], lag_s: int = 0) -> list[Answer]:
    """The answer to each query at its second. The rules of a job rest while its series `prometheus_down` is 1."""
    rules = re.sub(r"(?ms)^( {8}expr: (?:>-\n +)?)(.*?)(?=\n+ {0,8}\S|\Z)",
                   lambda rule: f"{rule[1]}({delayed(rule[2], lag_s)}) unless on (job) prometheus_down == 1", RULES.read_text())
    # promtool prints an answer only where it differs from the expected one, so each is expected to be empty.
    checks = [{"expr": f'label_replace({delayed(query, lag_s)}, "question", "{number}", "", "")', "eval_time": f"{second}s"}
              for number, (query, second) in enumerate(questions)]
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "rules.yml").write_text(rules)
        Path(folder, "test.yml").write_text(json.dumps({"rule_files": ["rules.yml"], "evaluation_interval": f"{EVALUATION_S}s", "tests": [
            {"interval": "1s", "input_series": list(samples), "promql_expr_test": checks}]}))
        done = subprocess.run(["promtool", "test", "rules", "test.yml"], cwd=folder, capture_output=True, text=True, timeout=800)
    other = [line for line in done.stderr.splitlines() if not re.match(r"\s*($|FAILED:$|expr: .*, time: \w+,$|exp: nil$|got: )", line)]
    if other:
        raise RuntimeError("\n".join(other))
    answers: list[Answer] = [[] for _ in questions]
    for line in re.findall(r"(?m)^ *got: (.*)", done.stderr):
        for text, value in re.findall(r"\{(.*?)\} ([^ ,]+)", line):
            labels = dict(re.findall(r'(\w+)="(.*?)"', text))
            labels.pop("__name__", None)
            answers[int(labels.pop("question"))].append((labels, float(value)))
    return answers
