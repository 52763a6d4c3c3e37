"""A script that answers each line of its input, a JSON string of Python source, with why that does not compile.

It never runs the source. Each one is compiled in a process of its own, because hostile text can exhaust the compiler.
"""

import json
import os
import resource
import sys
import warnings

_CPU_SECONDS = 3
_MEMORY_BYTES = 1 << 30
_MAX_ERROR_CHARACTERS = 120
_TOO_COMPLEX = "the program is too large or too deeply nested to compile"


def _error_of(source: str) -> str:
    try:
        compile(source, "<program>", "exec", dont_inherit=True)
    except SyntaxError as error:
        place = f" in line {error.lineno}" if error.lineno else ""
        return f"{type(error).__name__}{place}: {error.msg}"
    except ValueError as error:
        return f"{type(error).__name__}: {error}"
    except (MemoryError, RecursionError):
        return _TOO_COMPLEX
    return ""


def _reply(error: str) -> None:
    print(json.dumps(error[:_MAX_ERROR_CHARACTERS]), flush=True)


def main() -> None:
    warnings.simplefilter("ignore")
    for line in sys.stdin:
        if os.fork() == 0:
            limits = {resource.RLIMIT_CPU: _CPU_SECONDS, resource.RLIMIT_DATA: _MEMORY_BYTES, resource.RLIMIT_CORE: 0}
            for kind, wanted in limits.items():
                hard = resource.getrlimit(kind)[1]
                limit = wanted if hard == resource.RLIM_INFINITY else min(wanted, hard)
                resource.setrlimit(kind, (limit, limit))
            _reply(_error_of(json.loads(line)))
            os._exit(0)
        if os.wait()[1] != 0:
            _reply(_TOO_COMPLEX)


if __name__ == "__main__":
    main()
