"""Compares muster's scorers and lm-eval's filters with labelled responses: ./dev bench answers FILE.

FILE has JSON lines, and may be compressed with gzip. Each has `kind` (number, letter, math or short), `response`,
`target`, `question`, `model`, the label `checked` (null skips the line), and `choices` if the kind is letter.

--judge MODEL also measures that judge on the short answers of up to 200 characters, alone and after the rules."""

import argparse
import gzip
import json
import math
import os
import random
import re
import resource
import statistics
import string
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from lm_eval.tasks.hendrycks_math.utils import process_results

from tests.support.programs import BIN, WITH_LM_EVAL

Row = dict[str, Any]

SCORERS = {"number": "number", "letter": "letter", "math": "math", "short": "contains"}
TIMED_ROWS = 20_000
MAX_JUDGED_CHARACTERS, ROWS_PER_LABEL = 200, 32
Z = 1.96


def lm_eval_accepts(row: Row) -> bool:
    """As gsm8k's flexible-extract, mmlu_pro, hendrycks_math and triviaqa judge a text."""
    response, target = row["response"], row["target"]
    if row["kind"] == "number":
        numbers = ["".join(groups) for groups in re.findall(r"(-?[$0-9.,]{2,})|(-?[0-9]+)", response)]
        plain = [re.sub(r"\.$", "", re.sub(r"[,$]", "", text)) for text in (target, *numbers[-1:])]
        return plain[1:] == plain[:1]
    if row["kind"] == "letter":
        return re.findall(r"answer is \(?([ABCDEFGHIJ])\)?", response)[:1] == [target]
    if row["kind"] == "math":
        return bool(process_results({"solution": rf"\boxed{{{target}}}"}, [response])["exact_match"])
    unpunctuated = str.maketrans("", "", string.punctuation)
    answer = re.split(r"[\n.,]", response)[0].strip()
    return answer.lower().translate(unpunctuated) in [each.lower().translate(unpunctuated) for each in target]


def muster_accepts(rows: Sequence[Row], scorer: str, *flags: str) -> tuple[list[bool], float]:
    """Also returns the command's CPU seconds."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "rows.jsonl"
        keys = ("response", "target", "question", "choices")
        path.write_text("".join(json.dumps({key: row[key] for key in keys if key in row}) + "\n" for row in rows))
        start = resource.getrusage(resource.RUSAGE_CHILDREN)
        command = [str(Path(BIN) / "muster"), "score", str(path), "--scorer", scorer, "--json", *flags]
        output = subprocess.run(command, check=True, stdout=subprocess.PIPE, env=os.environ | WITH_LM_EVAL).stdout
        end = resource.getrusage(resource.RUSAGE_CHILDREN)
    seconds = end.ru_utime + end.ru_stime - start.ru_utime - start.ru_stime
    return [bool(json.loads(line)["correct"]) for line in output.splitlines()], seconds


def print_agreement(title: str, rows: Sequence[Row]) -> None:
    cells = []
    for reader in ("muster", "lm_eval"):
        agreeing = sum(row[reader] == row["checked"] for row in rows)
        wrongly_accepted = sum(row[reader] and not row["checked"] for row in rows)
        cells.append(f"{agreeing:>8} {agreeing / len(rows):>7.1%} {wrongly_accepted:>9}")
    print(f"{title:<36} {len(rows):>5}", *cells)


def share_with_interval(hits: Sequence[bool]) -> str:
    """With Wilson's 95% interval."""
    count, share = len(hits), sum(hits) / len(hits)
    middle = share + Z * Z / (2 * count)
    half = Z * math.sqrt(share * (1 - share) / count + Z * Z / (4 * count * count))
    low, high = ((middle + sign * half) / (1 + Z * Z / count) for sign in (-1, 1))
    return f"{sum(hits)} of {count}, {share:.1%} ({low:.1%} to {high:.1%})"


def measure_judge(labelled: Sequence[Row], model: str, flags: Sequence[str]) -> None:
    rows = [row for row in labelled if row["kind"] == "short" and len(row["response"]) <= MAX_JUDGED_CHARACTERS]

    def agreements(chosen: Sequence[Row], scorer: str, *more: str) -> list[bool]:
        verdicts = muster_accepts(chosen, scorer, *more)[0]
        return [verdict == row["checked"] for row, verdict in zip(chosen, verdicts, strict=True)]

    generator = random.Random(0)
    by_label = ([row for row in rows if row["checked"] == label] for label in (True, False))
    balanced = [row for some in by_label for row in generator.sample(some, ROWS_PER_LABEL)]
    alone = agreements(balanced, f"judge:{model}", *flags)
    print(f"judge alone, balanced accuracy: {share_with_interval(alone)}")
    print(f"  right responses: {share_with_interval(alone[:ROWS_PER_LABEL])}")
    print(f"  wrong responses: {share_with_interval(alone[ROWS_PER_LABEL:])}", flush=True)
    rules, both = agreements(rows, "contains"), agreements(rows, f"rules+judge:{model}", *flags)
    print(f"rules, agreement: {share_with_interval(rules)}")
    print(f"rules+judge, agreement: {share_with_interval(both)}")
    gains = [int(after) - int(before) for before, after in zip(rules, both, strict=True)]
    mean, half = statistics.mean(gains), Z * statistics.stdev(gains) / math.sqrt(len(gains))
    print(f"  paired difference: {mean:+.1%} ({mean - half:+.1%} to {mean + half:+.1%})", end="")
    print(f"; {gains.count(1)} verdicts corrected, {gains.count(-1)} spoiled")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("--judge", metavar="MODEL")
    parser.add_argument("--judge_args", metavar="ARGS")
    arguments = parser.parse_args()
    file = arguments.file
    data = gzip.decompress(file.read_bytes()) if file.suffix == ".gz" else file.read_bytes()
    labelled = [row for row in map(json.loads, data.splitlines()) if row["checked"] is not None]
    print(f"{'':<36} {'rows':>5}", *(f"{name:>16} {'accepted':>9}" for name in ("muster agrees", "lm-eval agrees")))
    print(f"{'':<42}", *[f"{'wrongly':>26}"] * 2)
    for kind, scorer in SCORERS.items():
        if not (rows := [row for row in labelled if row["kind"] == kind]):
            continue
        for row, is_accepted in zip(rows, muster_accepts(rows, scorer)[0], strict=True):
            row.update(muster=is_accepted, lm_eval=lm_eval_accepts(row))
        print_agreement(f"{kind} (--scorer {scorer})", rows)
        for model in sorted({row["model"] for row in rows}):
            print_agreement(f"  {model}", [row for row in rows if row["model"] == model])
        # math compares equal formulas once, so copies would flatter it.
        timed = rows if scorer == "math" else rows * (TIMED_ROWS // len(rows) + 1)
        print(f"  {len(timed) / muster_accepts(timed, scorer)[1]:,.0f} responses per CPU second, for the whole command")
    if arguments.judge:
        measure_judge(labelled, arguments.judge, ["--judge_args", arguments.judge_args] if arguments.judge_args else [])


if __name__ == "__main__":
    main()
