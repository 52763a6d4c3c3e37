"""The errors of the protocol."""

import contextlib
import enum
import shlex
import sys
from collections.abc import Iterator

import muster

_MAX_MESSAGE_CHARACTERS = 600
_REQUIREMENTS = {
    **dict.fromkeys(("antlr4", "math_verify", "sympy"), "lm_eval[math]"),
    **dict.fromkeys(("immutabledict", "langdetect", "nltk"), "lm_eval[ifeval]"),
    "PIL": "pillow",
    "bs4": "beautifulsoup4",
    "comet": "unbabel-comet",
    "sklearn": "scikit-learn",
    "wonderwords": "lm_eval[ruler]",
}


class Code(enum.StrEnum):
    INVALID = "invalid argument"
    UNSUPPORTED = "unsupported"
    NOT_FOUND = "not found"
    TRY_LATER = "try later"
    FAILED = "failed"


class TaskError(Exception):
    """`needs_client`: the step may succeed on the researcher's machine, although it fails on a coordinator.

    `quote` is the message of a library or template. It follows the summary, and may contain text of a document.
    """

    def __init__(self, code: Code, summary: str, needs_client: bool = False, quote: str = "") -> None:
        message = f"{summary}: {quote}" if quote else summary
        if len(message) > _MAX_MESSAGE_CHARACTERS:
            message = message[: _MAX_MESSAGE_CHARACTERS - 1] + "…"
        printable = (character if character.isprintable() else " " for character in message)
        super().__init__(" ".join("".join(printable).split()))
        self.code = code
        self.summary = summary
        self.quote = quote
        self.needs_client = needs_client


def python_command(*arguments: str) -> str:
    """A shell command for this environment's interpreter, which need not be the one on PATH."""
    return shlex.join([sys.executable, "-m", *arguments])


def causes(error: BaseException | None) -> Iterator[BaseException]:
    """The error and those that led to it."""
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__cause__ or error.__context__


def missing_package(subject: str, module: str) -> TaskError:
    command = python_command("pip", "install", _REQUIREMENTS.get(module, module))
    return TaskError(Code.UNSUPPORTED, f"{subject} needs the package {module}; run: {command}", needs_client=True)


@contextlib.contextmanager
def failures_of(subject: str) -> Iterator[None]:
    """Turns any failure into a TaskError. `subject` is a phrase such as "task piqa"."""
    try:
        yield
    except TaskError:
        raise
    except muster.MusterError as error:
        raise TaskError(Code.UNSUPPORTED, str(error)) from error
    except (Exception, SystemExit) as error:
        for cause in causes(error):
            if isinstance(cause, ModuleNotFoundError) and cause.name:
                raise missing_package(subject, cause.name.partition(".")[0]) from error
            if isinstance(cause, MemoryError):
                raise TaskError(Code.FAILED, f"{subject} ran out of memory", needs_client=True) from error
        raise TaskError(Code.FAILED, f"{subject} failed", quote=f"{type(error).__name__}: {error}") from error
