from inspect_ai import Task, task
from inspect_ai.dataset import Sample
from inspect_ai.scorer import includes
from inspect_ai.solver import generate, user_message

CAPITALS = {"France": "Paris", "Japan": "Tokyo", "Australia": "Canberra"}


@task
def capitals() -> Task:
    return Task(
        dataset=[Sample(f"What is the capital of {k}?", target=v) for k, v in CAPITALS.items()],
        solver=[generate(), user_message("Repeat only its name."), generate()],
        scorer=includes(),
        epochs=2,
    )
