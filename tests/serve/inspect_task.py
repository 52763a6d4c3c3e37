"""A task of inspect_ai with a tool, two turns, epochs and a judge."""

from inspect_ai import Task, task
from inspect_ai.dataset import Sample
from inspect_ai.scorer import model_graded_fact
from inspect_ai.solver import generate, use_tools
from inspect_ai.tool import Tool, tool

# The default one contains a random code, so no answer to it is ever reused.
JUDGE_PROMPT = "Question: {question}\nExpert: {criterion}\nSubmission: {answer}\n{instructions}"


@tool
def add() -> Tool:
    async def execute(x: int, y: int) -> int:
        """Adds two numbers.

        Args:
            x: The first number.
            y: The second number.
        """
        return x + y

    return execute


@task
def sums() -> Task:
    return Task(
        dataset=[Sample(input="Add 2 and 3.", target="5"), Sample(input="Add 40 and 2.", target="42")],
        solver=[use_tools(add()), generate()],
        scorer=model_graded_fact(JUDGE_PROMPT, model="vllm/judge"),
        epochs=3,
    )
