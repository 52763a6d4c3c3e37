"""Stops a copy of Ray from asking cloud metadata addresses, which it does even with its usage statistics off."""

import ast
import sys
from pathlib import Path

# Each function, with what it returns on a machine that is in no cloud.
FUNCTIONS = {
    "get_cloud_from_metadata_requests": ("usage_lib.py", '"unknown"'),
    "_get_tpu_metadata": ("tpu.py", "None"),
}


def silence(package: Path, name: str, file_name: str, value: str) -> None:
    found = False
    for path in package.rglob(file_name):
        lines = path.read_text().splitlines(keepends=True)
        for node in ast.parse("".join(lines)).body:
            if isinstance(node, ast.FunctionDef) and node.name == name:
                lines.insert(node.body[0].lineno - 1, f"    return {value}\n")
                path.write_text("".join(lines))
                found = True
    if not found:
        sys.exit(f"this Ray has no {name}(); find what it asks instead before you start it")


if __name__ == "__main__":
    for function, (file, result) in FUNCTIONS.items():
        silence(Path(sys.argv[1], "ray"), function, file, result)
