"""The table that every deployment has to give, that of one process; and what is told on the way there."""
import functools
import os
import sys

from tests.support.evaluation import scores_alone
from tests.support.programs import SMOL

LIMIT = 8  # Long enough for three failures, and short enough for two cores.
SMOL_THERE = "/models/" + os.path.basename(SMOL)  # Where containers have the folder of models.


def say(words):
    print("  " + words, file=sys.stderr, flush=True)


def values_of(table):
    """The values of a printed table, by row."""
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines() if line.startswith("|")]
    return [row[6] for row in rows[2:]]


@functools.cache
def expected_values(limit=LIMIT):
    return ["%.4f" % value for task in ("tinyMMLU", "tinyHellaswag") for value in scores_alone(SMOL, task, limit)]
