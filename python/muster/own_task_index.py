"""Builds the index of the tasks under --include_path.

lm-eval skips a file that it cannot read, and then runs a stock task of the same name, or a group without its member.
Here such a file keeps the names that its text declares, so that selecting one of them is an error.
"""

import os
import re
from pathlib import Path

import yaml

from muster import lm_eval_adapter
from muster.lm_eval_adapter import Settings

# These read a key and its value from text that is not valid YAML, in which even the colon may be missing.
_KEY = r"""(?:^{0}[ \t=]|^([ \t]*)["']?{0}["']? *:|([{{,])\s*["']?{0}["']? *:)([ \t:]*\[[^]:]*|[^\n,]*(?:\n\s*-.*)*)"""
_NAME = re.compile(r"""[ \t:]*["']?([\w.-]+)""")
_WORD = re.compile(r"[\w./~][\w./~-]*")


class OwnIndex:
    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._errors: dict[str, str] = {}  # By file.
        files = {str(path): self._read(path) for path in lm_eval_adapter.task_files(folder)}
        tags = [name for name, entry in lm_eval_adapter.index_files(files, files.__getitem__).items() if not entry.file]
        # A file whose include is missing might have inherited any of the tags.
        files |= {file: files[file] | {"tag": tags} for file in self._errors if files[file].get("lacks_include")}
        self.entries = lm_eval_adapter.index_files(files, files.__getitem__)
        self._names = {file: _name_of(settings) for file, settings in files.items()}
        self._names |= {str(path): _name_of(_declared(path)) for path in sorted(folder.rglob("*.yml"))}

    def error_of(self, file: str) -> str:
        """Why the file of one of the entries cannot be used, or ""."""
        if file not in self._errors:
            return ""
        return f"{self._names[file]} is unavailable, because {file} was skipped: {self._errors[file]}"

    def first_error(self) -> str:
        return next((f"{file} was skipped: {error}" for file, error in self._errors.items()), "")

    def note_on_errors(self) -> str:
        """Notes are public, so they have neither a whole path nor an error, which may quote the file."""
        if not self._errors:
            return ""
        first, *others = (Path(file).relative_to(self._folder) for file in self._errors)
        files = f"{first} and {len(others)} more" if others else first
        return f"lm-eval cannot read {files} in --include_path, which the selected tasks do not seem to need"

    def note_on(self, name: str) -> str:
        """On the files that define this task or group but are not used."""
        used = self.entries[name].file if name in self.entries else None
        ignored = [Path(file) for file, own in self._names.items() if own == name and file != used]
        if not ignored:
            return ""
        reason = "its name does not end in .yaml"
        if used and ignored[0].suffix == ".yaml":
            reason = f"{Path(used).relative_to(self._folder)} defines it first"
        return f"{ignored[0].relative_to(self._folder)} in --include_path is not used for {name}, because {reason}"

    def _read(self, path: Path) -> Settings:
        """The keys that the index needs."""
        try:
            return lm_eval_adapter.index_settings(path)
        except Exception as error:
            settings = _declared(path)
            # A valid file that names no task is a template for others, or holds data.
            if "task" not in settings and "group" not in settings and _is_yaml(path):
                return {}
            self._errors[str(path)] = str(error)
            return settings if _name_of(settings) else settings | {"task": path.stem}


def _is_yaml(path: Path) -> bool:
    try:
        return yaml.compose(path.read_bytes(), yaml.BaseLoader) is not None
    except (OSError, yaml.YAMLError, RecursionError):
        return False


def _name_of(settings: Settings) -> str:
    return str(settings.get("task" if "class" in settings or "group" not in settings else "group") or "")


def _declared(path: Path, seen: frozenset[Path] = frozenset()) -> Settings:
    """The `task`, `group` and `tag` that the file or those that it includes seem to have."""
    try:
        text = re.sub(r"[\0\ufffd]|(?<!\S)#.*", "", path.read_text("utf-8-sig", "replace"))
    except (OSError, ValueError):
        return {"lacks_include": True} if seen else {}
    settings: Settings = {}
    for name in _WORD.findall(_value_of("include", text) or ""):
        if (included := Path(os.path.realpath(path.parent / name))) not in seen:
            settings |= _declared(included, seen | {included})
    if (task := _value_of("task", text)) is not None:
        settings["task"] = (word := _NAME.match(task)) and word[1]
    # In the file of a task, an indented `group` is a part of some value.
    group = _value_of("group", re.sub(r"\n[ \t].*", "", text) if task and settings["task"] else text)
    if word := _NAME.match(group or ""):
        settings["group"] = word[1]
    if (tags := _value_of("tag", text)) is not None:
        settings["tag"] = _WORD.findall(tags)
    return settings


def _value_of(key: str, text: str) -> str | None:
    """That of the least indented occurrence. One inside braces counts only if the whole file is in braces."""
    found = re.findall(_KEY.format(key), text, re.MULTILINE | re.IGNORECASE)
    found = [one for one in found if not one[1] or text.lstrip().startswith("{")]
    return str(min(found, key=lambda one: len(one[0]))[2]) if found else None
