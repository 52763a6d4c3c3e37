"""The command line, which only `muster serve` uses: muster-serve SETTINGS [HARNESS...], or muster-serve check."""

import sys

from muster import versions
from muster.serve.inputs.errors import EXIT_INTERRUPTED, EXIT_UNSUPPORTED, FatalError
from muster.serve.inputs.settings import Settings, read_settings


def main() -> int:
    arguments = sys.argv[1:]
    if arguments == ["check"]:  # The wheel installs this script even without the extra.
        if problem := versions.unmet(versions.SERVE, "serve"):
            print(problem)
        return EXIT_UNSUPPORTED if problem else 0
    try:
        settings = read_settings(arguments[0])
    except (IndexError, KeyError, TypeError, ValueError):
        print("muster: muster-serve is started by 'muster serve' of the same release; run that", file=sys.stderr)
        return 2
    try:
        return _run(settings, arguments[1:])
    except KeyboardInterrupt:
        return EXIT_INTERRUPTED


def _run(settings: Settings, harness: list[str]) -> int:
    import asyncio

    from muster.serve.endpoint import Endpoint
    from muster.serve.terminal import say

    async def serve() -> int:
        return await Endpoint(settings, harness).run()

    try:
        return asyncio.run(serve())
    except FatalError as error:
        if error.message:
            say(error.message)
        return error.exit_code
