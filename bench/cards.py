"""Measures a worker with eight stand-in cards against a worker with one. The engines only sleep.

Each card gets the same number of items. A rate counts all of `muster ask`, after a first job has loaded the model.
"""

import argparse
import contextlib
import time

from tests.support.processes import Pool
from tests.support.programs import NEOX
from tests.support.stand_in_cards import StandInCards, items_text

CARDS = 8
STEP_SECONDS = 0.05  # For one scored item, or for one token of 16 texts.


def items_per_second(cards: int, items_per_card: int, generates: bool) -> float:
    with contextlib.closing(Pool(purpose="cards")) as pool:
        machine = StandInCards(pool.path("cards"), [{}] * cards, STEP_SECONDS)
        pool.start_pool([["--role", "storage"], []], env=machine.env)

        def rate(count: int) -> float:
            items = items_text(count, generates)
            start = time.monotonic()
            done = pool.muster("ask", "--llm_name", NEOX, "--redundancy", "1", "--json", typed=items)
            assert done.returncode == 0, done.stderr
            return count / (time.monotonic() - start)

        rate(1)
        return rate(cards * items_per_card)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--items", type=int, default=300, help="Items per card")
    items = parser.parse_args().items
    for name, generates in (("scoring", False), ("generation", True)):
        one, many = (items_per_second(cards, items, generates) for cards in (1, CARDS))
        efficiency = many / (CARDS * one)
        print(f"{name}: {one:.1f} items/s on 1 card, {many:.1f} on {CARDS}: {efficiency:.0%}", flush=True)


if __name__ == "__main__":
    main()
