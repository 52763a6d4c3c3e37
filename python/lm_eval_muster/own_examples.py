"""Finds prompts whose few-shot examples include their own question, and so give its answer away."""

import contextlib
from collections.abc import Iterator
from typing import Any


@contextlib.contextmanager
def noting_own_examples(task: Any, notes: list[str]) -> Iterator[None]:
    """Watches the prompts that `task` builds meanwhile, and adds a note if any has such an example.

    It compares the texts that lm-eval has rendered. Rendering one again could draw a random number, and change later
    prompts.
    """
    build_turn = getattr(task, "build_qa_turn", None)
    if build_turn is None or not task.config.num_fewshot:
        yield
        return
    examples: list[tuple[Any, Any]] = []
    is_complete = False  # The current prompt has its question, or one for each choice.
    revealed = 0

    def watch(**turn: Any) -> Any:
        nonlocal is_complete, revealed
        question = (turn.get("q"), turn.get("c"))
        if "a" in turn:
            if is_complete:
                examples.clear()
            examples.append(question)
        elif any(question) and question in examples:
            revealed += 1
            examples.clear()
        is_complete = "a" not in turn
        return build_turn(**turn)

    task.build_qa_turn = watch
    try:
        yield
    finally:
        del task.build_qa_turn  # The task may be pickled for the sandbox.
    if revealed:
        total = len({instance.doc_id for instance in task.instances})
        notes.append(
            f"in {revealed} of {total} prompts a few-shot example is the question itself, with its answer, as in "
            "lm-eval; give the task a fewshot_split that is its test_split or shares no row with it"
        )
