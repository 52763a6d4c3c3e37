"""Collects the files that a reply depends on, so that the parent can reuse the reply while they are unchanged."""

import json
import os
import re
import sys
from pathlib import Path

# The date, and Jinja's two sources of random text.
_VARYING_TEMPLATE = re.compile(r"\b(strftime_now|random|lipsum)\b")


class Dependencies:
    def __init__(self) -> None:
        self._paths: set[str] = set()
        self._are_known = True

    def add(self, path: Path) -> None:
        """The file was read, or looked for in vain."""
        self._paths.add(str(path))

    def watch(self, folder: Path) -> None:
        """Adds each source file below `folder` that this process opens from now on, and the folder that holds it."""

        def on_event(event: str, arguments: tuple[object, ...]) -> None:
            if event == "open" and (path := str(arguments[0])).startswith(f"{folder}/") and "__pycache__" not in path:
                self._paths |= {path, os.path.dirname(path)}

        sys.addaudithook(on_event)

    def add_unknown(self) -> None:
        """The reply depends on something else than files, or on files that a library chooses."""
        self._are_known = False

    def add_template(self, text: str) -> None:
        if _VARYING_TEMPLATE.search(text):
            self.add_unknown()

    def paths(self) -> list[str] | None:
        """With Python's own files. Installing or removing a package changes its folder in sys.path."""
        modules = (getattr(module, "__dict__", {}).get("__file__") for module in list(sys.modules.values()))
        paths = {*self._paths, sys.executable, *sys.path, *(file for file in modules if isinstance(file, str))}
        # The parent could not find a relative path from another directory, nor a name that is not UTF-8.
        are_usable = all(os.path.isabs(path) and path.isprintable() for path in paths)
        return sorted(paths) if self._are_known and are_usable else None

    def report(self) -> None:
        """Lets the parent cache the output of a command that inspects the installation (base/python_program.h)."""
        if os.environ.get("MUSTER_LIST_DEPENDENCIES"):
            print("depends on:", json.dumps(self.paths()), file=sys.stderr, flush=True)


dependencies = Dependencies()
