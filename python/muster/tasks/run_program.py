"""A script for the sandbox. It reads one line and a program, and prints the line if the program raises nothing.

As in HumanEval's own checker, a program that starts a process, sends a signal or removes a file fails.
"""

import os
import sys

_STARTS = ("os.exec", "os.fork", "os.forkpty", "os.posix_spawn", "os.system", "subprocess.Popen")
_DAMAGES = ("os.chmod", "os.chown", "os.kill", "os.killpg", "os.remove", "os.rename", "os.rmdir", "os.truncate")


def main() -> None:
    proof, _, program = sys.stdin.buffer.read().partition(b"\n")
    output = os.dup(1)
    os.dup2(2, 1)

    def check(event: str, _: object) -> None:
        if event in _STARTS:
            os.write(output, b"fork")
            os._exit(1)
        if event in _DAMAGES:
            raise PermissionError(event)

    sys.dont_write_bytecode = True
    sys.addaudithook(check)
    exec(program.decode(), {})
    os.write(output, proof)
    os._exit(0)


if __name__ == "__main__":
    main()
