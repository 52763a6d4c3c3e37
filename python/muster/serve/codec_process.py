"""Runs a Codec in a child process, because the limits on a template's time and memory apply to a whole process.

As a script, this is the child. Each message is a pickle after its length, and the child ends with its input.
"""

import asyncio
import contextlib
import os
import pickle
import sys
from collections.abc import Callable
from typing import Any, Concatenate, ParamSpec, TypeVar, cast

from muster.serve.codec import Codec
from muster.serve.inputs.errors import ApiError, FatalError
from muster.serve.inputs.settings import Json, ModelSettings
from muster.tasks import process
from muster.tasks.errors import TaskError
from muster.transformers_import import import_transformers

_Arguments = ParamSpec("_Arguments")
_Result = TypeVar("_Result")
_LENGTH_BYTES = 8


class CodecProcess:
    """Calls run one at a time. A call that kills the child fails alone, and the next one starts another."""

    def __init__(self, settings: ModelSettings) -> None:
        self._settings = settings
        self._pin: Json = {}
        self._child: asyncio.subprocess.Process | None = None
        self._lock = asyncio.Lock()

    async def start(self) -> None:
        """Lets the child import its libraries before the model is pinned."""
        pipe = asyncio.subprocess.PIPE
        command = (sys.executable, "-P", "-m", __spec__.name)
        self._child = await asyncio.create_subprocess_exec(*command, stdin=pipe, stdout=pipe, start_new_session=True)

    async def load(self, pin: Json) -> None:
        """Raises FatalError if the model cannot be served."""
        self._pin = pin
        await self._exchange((self._settings, pin))

    async def call(
        self,
        method: Callable[Concatenate[Codec, _Arguments], _Result],
        *arguments: _Arguments.args,
        **options: _Arguments.kwargs,
    ) -> _Result:
        # A client that disconnects must not leave half a message in the pipes.
        return cast(_Result, await asyncio.shield(self._call((method, arguments, options))))

    async def close(self) -> None:
        if child := self._child:
            self._child = None
            with contextlib.suppress(ProcessLookupError):
                child.kill()
            await child.wait()

    async def _call(self, message: object) -> Any:
        async with self._lock:
            try:
                if not self._child or self._child.returncode is not None:
                    await self.start()
                    await self.load(self._pin)
                return await self._exchange(message)
            except FatalError as error:
                await self.close()
                raise ApiError(error.message, code="server_error", status=500) from None

    async def _exchange(self, message: object) -> Any:
        assert self._child and self._child.stdin and self._child.stdout
        try:
            self._child.stdin.write(_framed(message))
            length = int.from_bytes(await self._child.stdout.readexactly(_LENGTH_BYTES))
            result = pickle.loads(await self._child.stdout.readexactly(length))
        except asyncio.IncompleteReadError:
            raise FatalError(f"the process that renders the prompts of {self._settings.name} has ended") from None
        if isinstance(result, Exception):
            raise result
        return result


def _framed(message: object) -> bytes:
    data = pickle.dumps(message)
    return len(data).to_bytes(_LENGTH_BYTES) + data


def _serve() -> None:
    replies = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())  # A library may print.
    process.prepare()
    import_transformers()
    from transformers import AutoTokenizer  # noqa: F401

    codec = None
    while length := int.from_bytes(sys.stdin.buffer.read(_LENGTH_BYTES)):
        message = pickle.loads(sys.stdin.buffer.read(length))
        result: object = None
        try:
            if isinstance(message[0], ModelSettings):
                codec = Codec(*message)
            else:
                method, arguments, options = message
                result = method(codec, *arguments, **options)
        except (ApiError, FatalError) as error:
            result = error
        except TaskError as error:
            result = FatalError(str(error))
        replies.write(_framed(result))
        replies.flush()


if __name__ == "__main__":
    with contextlib.suppress(BrokenPipeError, pickle.UnpicklingError):  # The parent was killed.
        _serve()
