"""The command line of muster-engine-vllm."""

import argparse
import gc
import json
from typing import NoReturn

from muster import versions
from muster.chat.dependencies import dependencies
from muster.engine import cli
from muster.engine.base.errors import Code, EngineError, as_engine_error, log, printable
from muster.vllm_engine import environment, installation


def _parser() -> argparse.ArgumentParser:
    parser = cli.Parser(prog="muster-engine-vllm", description="Runs language models with vLLM for a worker")
    commands = parser.add_subparsers(dest="command", required=True)
    serve = commands.add_parser("serve", help="Serve a worker over an inherited socket")
    serve.add_argument("--fd", type=int, required=True)
    serve.add_argument("--engine", help="Ignored; muster-engine has already chosen this engine")
    installed = commands.add_parser("installed", help="Print as JSON which of these Python packages are installed")
    installed.add_argument("packages", nargs="+")
    commands.add_parser("cards", help="Print as JSON which GPUs PyTorch can use")
    commands.add_parser("check", help="Exit with code 78 if the engine cannot start; print what to install")
    return parser


def _dispatch(argv: list[str]) -> None:
    environment.prepare()
    arguments = _parser().parse_args(argv)
    if arguments.command == "installed":
        cli.print_installed(arguments.packages)
    elif arguments.command == "cards":
        from muster.vllm_engine.memory_share import list_cards

        print(json.dumps(list_cards(opens=False)))
    elif arguments.command == "serve":
        _serve(arguments.fd)
    else:
        _check()


def _check() -> None:
    if unmet := _unmet():
        dependencies.report()
        print(versions.conflict(unmet))
        raise EngineError(Code.UNSUPPORTED, f"cannot start the vLLM engine: {versions.unmet(unmet, 'vllm')}")
    if problem := installation.missing_tools():  # Without a report, the parent asks again the next time.
        print(problem)
        raise EngineError(Code.UNSUPPORTED, f"cannot start the vLLM engine: {problem}")
    dependencies.report()
    if problem := installation.missing_kernels():
        log(problem)


def _unmet() -> list[versions.Range]:
    """The first requirement that is not met, if any. Without vLLM, the others do not matter."""
    return [needed for needed in versions.VLLM if versions.unmet([needed], "vllm")][:1]


def _serve(fd: int) -> NoReturn:
    if problem := versions.unmet(_unmet(), "vllm") or installation.missing_tools():
        _refuse_loads(fd, problem)
    gc.disable()  # Imports take twice as long with it.
    try:
        environment.hide_mistral_common()
        from muster.engine.serve import serve
        from muster.vllm_engine.engine import load
    except Exception as error:  # Such as a library that does not fit the driver.
        _refuse_loads(fd, str(as_engine_error(error)))
    gc.freeze()
    gc.enable()
    serve(fd, True, load)


def _refuse_loads(fd: int, problem: str) -> NoReturn:
    """Unlike a line on stderr, the answer to a load reaches the job and `muster status`."""
    failure = EngineError(Code.FAILED, printable(f"cannot start the vLLM engine: {problem}"))
    try:
        from muster.engine.channel import Channel
    except ImportError:
        raise failure from None
    channel = Channel(fd)
    while True:
        for message in channel.receive(wait=True):
            if not isinstance(message, dict) or message.get("type") != "load":
                raise failure
            channel.send({"type": "failed", "id": message["id"], "code": failure.code.value, "message": str(failure)})


def main() -> NoReturn:
    cli.main(_dispatch)
