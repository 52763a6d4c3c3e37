"""The command line of muster-engine-transformers."""

import argparse
import contextlib
import dataclasses
import gc
import importlib.metadata
import json
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path
from typing import NoReturn

from muster import versions
from muster.chat.dependencies import dependencies
from muster.engine import environment
from muster.engine.base.errors import Code, EngineError, as_engine_error, log
from muster.engine.base.options import DEVICES, DTYPES, MODEL_OPTIONS, Options
from muster.engine.cores import set_process_name
from muster.transformers_import import import_transformers


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        raise EngineError(Code.INVALID_ARGUMENT, f"{message}; see --help")


def _whole_number(low: int, high: int) -> Callable[[str], int]:
    def parse(text: str) -> int:
        if not text.isdecimal() or not low <= int(text) <= high:
            raise argparse.ArgumentTypeError(f"must be a whole number from {low} to {high}")
        return int(text)

    return parse


def _boolean(text: str) -> bool:
    if text.lower() not in ("true", "false"):
        raise argparse.ArgumentTypeError("must be true or false")
    return text.lower() == "true"


def _add_options(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--engine", help="Ignored; muster-engine has already chosen this engine")
    add("--device", choices=DEVICES, default="auto", help="Where to compute [auto: on a GPU if there is a usable one]")
    add("--dtype", choices=DTYPES, default="auto", help="[auto: float32 up to 1e9 parameters, else the checkpoint's]")
    add("--threads", type=_whole_number(0, 1024), default=0, help="Number of threads [a fair share of the cores]")
    for option in MODEL_OPTIONS:
        kind = option.metadata["kind"]
        parsers = {int: _whole_number(option.metadata["least"], 1 << 40), bool: _boolean}
        add(f"--{option.name}", type=parsers.get(kind, kind), default=option.default, help=option.metadata["help"])
    add("--safetensors_only", action="store_true", help="Refuse pickled weights")


def _parser() -> argparse.ArgumentParser:
    parser = Parser(prog="muster-engine", description="Runs a language model with PyTorch and transformers")
    commands = parser.add_subparsers(dest="command", required=True)
    for name, summary, paths in (
        ("score", 'Score lines of {"context", "continuation"} or {"text"}', ("model", "requests", "output")),
        ("generate", 'Continue lines of {"context", "until", "max_gen_toks", ...}', ("model", "requests", "output")),
        ("info", "Describe a model as JSON", ("model",)),
        ("encode", "Write the token ids of lines of JSON strings", ("model", "texts", "output")),
        ("convert", "Write pickled weights as safetensors into the directory --output", ("weights", "output")),
        ("serve", "Serve a worker over an inherited socket", ()),
    ):
        command = commands.add_parser(name, help=summary, description=summary, allow_abbrev=False)
        for path in paths:
            command.add_argument(f"--{path}", type=Path, required=True, metavar="DIR" if path == "model" else "FILE")
        if name == "serve":
            command.add_argument("--fd", type=_whole_number(0, 1 << 30), required=True)
        _add_options(command)
    installed = commands.add_parser("installed", help="Print as JSON which of these Python packages are installed")
    installed.add_argument("packages", nargs="+")
    commands.add_parser("cards", help="Print as JSON which GPUs PyTorch can use")
    commands.add_parser("check", help="Exit with code 78 if packages are missing or unsuitable; print any conflict")
    return parser


def run(argv: list[str], dispatch: Callable[[list[str]], None] | None = None) -> int:
    """Runs one command and returns its exit code. A failure is reported as one line on stderr."""
    try:
        (dispatch or _dispatch)(argv)
    except Exception as error:
        failure = as_engine_error(error)
        log(str(failure))
        return failure.code.exit_code
    return 0


def print_installed(packages: list[str]) -> None:
    print(json.dumps({name: any(importlib.metadata.distributions(name=name)) for name in packages}))
    dependencies.report()


def _dispatch(argv: list[str]) -> None:
    arguments = _parser().parse_args(argv)
    if arguments.command == "installed":
        print_installed(arguments.packages)
        return
    is_check = arguments.command == "check"
    if is_check:
        dependencies.report()
    if problem := versions.unmet(versions.ENGINE, "transformers"):
        if is_check:
            print(versions.conflict(versions.ENGINE))
        # For a job, UNSUPPORTED would mean that no machine can run it.
        raise EngineError(Code.UNSUPPORTED if is_check else Code.FAILED, f"cannot start this engine: {problem}")
    if is_check:
        return
    # PyTorch and transformers take seconds to import, and twice as long while the garbage collector runs.
    gc.disable()
    if arguments.command == "convert":
        from muster.engine.convert import convert

        gc.enable()
        convert(arguments.weights, arguments.output)
        return
    if arguments.command == "cards":
        from muster.engine.model.cards import list_cards

        gc.enable()
        print(json.dumps(list_cards(opens=False)))
        return
    # vLLM installs this package, which transformers would prefer to tokenizer.json.
    sys.modules["mistral_common"] = None  # type: ignore[assignment]
    import_transformers()
    from muster.engine import commands, serve
    from muster.engine.engine import Engine

    gc.freeze()
    gc.enable()
    if arguments.command == "serve":
        serve.serve(arguments.fd, arguments.safetensors_only, Engine)
        return
    options = Options(**{field.name: getattr(arguments, field.name) for field in dataclasses.fields(Options)})
    if arguments.command == "info":
        commands.info(options)
    elif arguments.command == "encode":
        commands.encode(options, arguments.texts, arguments.output)
    elif arguments.command == "score":
        commands.score(options, arguments.requests, arguments.output)
    else:
        commands.generate(options, arguments.requests, arguments.output)


def main(dispatch: Callable[[list[str]], None] = _dispatch) -> NoReturn:
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    set_process_name(at_work=False)
    environment.prepare()
    code = run(sys.argv[1:], dispatch)
    with contextlib.suppress(OSError):
        sys.stdout.flush()
    os._exit(code)  # An orderly shutdown of the interpreter takes a second.
