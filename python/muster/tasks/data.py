"""Supplies the tasks' data sets from the bundle, from --data_dir or from the Hub."""

import contextlib
import copy
import functools
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

import datasets
import huggingface_hub
import yaml

from muster.chat.dependencies import dependencies
from muster.tasks import downloads, tiny
from muster.tasks.errors import Code, TaskError
from muster.tasks.hub import is_refusal
from muster.tasks.progress import progress
from muster.tasks.request import Request

_HUB_TIMEOUT_SECONDS = 10
_SPLITS = ("train", "validation", "dev", "test")
_FILE_FORMATS = ("arrow", "csv", "json", "parquet", "text")
_ALWAYS_GATED = ("Idavidrein/gpqa",)  # Even in a copy that lacks its README.


class DataSets:
    def __init__(self, request: Request, scratch: Path, advise: Callable[[str], str]) -> None:
        """`advise` gives a sentence, or "", on what to do without the data set of this path."""
        self._advise = advise
        self._request = request
        self._scratch = scratch
        self._load_dataset = datasets.load_dataset
        self._loaded: dict[str, Any] = {}

    def install(self) -> None:
        """Makes all tasks load their data through this object."""
        datasets.load_dataset = progress.watch(self.load)
        if self._request.stock_only:
            downloads.limit_downloads()
        # Each of MMLU's 57 tasks would parse the same long README, which takes longer than reading its rows.
        parse, parse_once = yaml.safe_load, functools.cache(yaml.safe_load)
        yaml.safe_load = lambda stream: copy.deepcopy(parse_once(stream)) if isinstance(stream, str) else parse(stream)
        # Tasks such as GPQA shuffle inside `map` and rely on its cache to see the same order again. A cache of an
        # earlier run would make the order depend on the machine, so each step starts with an empty one.
        datasets.Dataset._get_cache_file_path = lambda _, fingerprint: str(self._scratch / f"{fingerprint}.arrow")

    def load(self, path: str, name: str | None = None, **options: Any) -> Any:
        """Like datasets.load_dataset."""
        if self._request.stock_only:
            options.pop("trust_remote_code", None)
            datasets.config.HF_DATASETS_TRUST_REMOTE_CODE = False  # Versions before 4 can run a data set's script.
        key = repr((path, name, options))
        if key not in self._loaded:
            bundled = tiny.bundled_splits(path, self._request.bundle)
            self._loaded[key] = bundled or self._read(path, name, options)
        found = self._loaded[key]
        return type(found)(found) if isinstance(found, dict) else found  # Some tasks replace a split.

    def training_split(self, path: str) -> Any:
        """It bypasses the bundle, which has none."""
        return self._read(path, None, {})["train"]

    def check_access(self, path: str) -> None:
        """Fails if the data set is certainly unreadable. It downloads no data."""
        if self._request.data_dir:
            dependencies.add(Path(self._request.data_dir, path))
        if not self._is_on_hub(path):
            return
        dependencies.add(cached := self._cache_folder(path))
        if not cached.is_dir():
            dependencies.add_unknown()
            if isinstance(found := _look_up(path), Exception):
                raise _unreadable(path, found, self._advise(path))

    def is_gated(self, path: str) -> bool:
        """A private data set counts as gated, and so does one whose state cannot be determined."""
        if path in _ALWAYS_GATED:
            return True
        if folder := self._folder(path):
            return _declares_gate(folder / "README.md")
        if not self._is_on_hub(path):
            return False
        if isinstance(found := _look_up(path), bool):
            return found
        card = huggingface_hub.try_to_load_from_cache(path, "README.md", repo_type="dataset")
        return is_refusal(found) or not isinstance(card, str) or _declares_gate(Path(card))

    def note_on_size(self, path: str | None, name: str | None, split: str, rows: int, must_know: bool) -> str:
        """The note of a built-in task, if the split is from --data_dir and does not have its published size."""
        if not path or not (folder := self._folder(path)) or tiny.is_bundled(path, self._request.bundle):
            return ""
        title = f"{path}{'' if name in (None, 'default') else f'/{name}'}, split {split}"
        published = self._request.published_rows.get(title) or _rows_in_cards(folder, path, name, split)
        start = f"in --data_dir, {title}, has {rows} rows"
        if published:
            return "" if rows == published else f"{start} instead of the published {published}"
        return f"{start}, and its published size is unknown" if must_know else ""

    def _folder(self, path: str) -> Path | None:
        folder = Path(self._request.data_dir, path)
        return folder if self._request.data_dir and path and folder.is_dir() else None

    def _is_on_hub(self, path: str) -> bool:
        is_local = path in _FILE_FORMATS or self._folder(path) or os.path.isdir(path)
        return bool(path) and not is_local and not tiny.is_bundled(path, self._request.bundle)

    def _cache_folder(self, path: str) -> Path:
        owner, _, name = path.rpartition("/")
        folder = (owner and f"{owner}___") + datasets.naming.camelcase_to_snakecase(name)
        return Path(datasets.config.HF_DATASETS_CACHE, folder)

    def _read(self, path: str, name: str | None, options: dict[str, Any]) -> Any:
        folder = self._folder(path)
        try:
            return self._read_folder(folder, name, options) if folder else self._load_dataset(path, name, **options)
        except (MemoryError, ImportError, TaskError):
            raise
        except Exception as error:
            is_remote = not folder and path not in _FILE_FORMATS and not os.path.isdir(path)
            if is_remote and isinstance(found := _look_up(path), Exception):
                raise _unreadable(path, found, self._advise(path)) from error
            code = Code.TRY_LATER if isinstance(error, ConnectionError | TimeoutError) else Code.FAILED
            cause = str(error.__cause__ or error)
            if folder:  # A job's reason is public.
                cause = cause.replace(str(folder.resolve()), path).replace(str(folder), path)
            place = f"{path} in --data_dir" if folder else path
            raise TaskError(code, f"cannot read the data set {place}: {cause}", needs_client=True) from error

    def _read_folder(self, folder: Path, name: str | None, options: dict[str, Any]) -> Any:
        # The shared cache knows a folder only by its last name, and can miss that a file was replaced.
        cache = str(self._scratch / "data" / str(len(self._loaded)))
        try:
            # `datasets` would refuse a split of another size than its README states. That gets a note instead.
            return self._load_dataset(
                str(folder), name, **options | {"cache_dir": cache, "verification_mode": "no_checks"}
            )
        except (FileNotFoundError, ValueError):
            # As for built-in tasks, a folder of Parquet files needs no README that lists them.
            files = sorted((folder / (name or "")).rglob("*.parquet"))
            words = {str(file): re.split(r"[\W_]", str(file.relative_to(folder))) for file in files}
            splits = {split: own for split in _SPLITS if (own := [file for file in words if split in words[file]])}
            if not splits or any(options.values()):
                raise
            return self._load_dataset("parquet", data_files=splits, cache_dir=cache)


def is_offline() -> bool:
    return bool(datasets.config.HF_DATASETS_OFFLINE or huggingface_hub.constants.HF_HUB_OFFLINE)


@functools.cache
def _look_up(path: str) -> bool | Exception:
    """Whether a readable data set on the Hub is gated or private, or else why it is unreadable."""
    if is_offline():
        return ConnectionError()
    try:
        info = huggingface_hub.dataset_info(path, timeout=_HUB_TIMEOUT_SECONDS)
        if info.gated:
            huggingface_hub.auth_check(path, repo_type="dataset")
    except Exception as error:
        return error
    return bool(info.gated or info.private)


def _unreadable(path: str, error: Exception, advice: str) -> TaskError:
    if isinstance(error, huggingface_hub.errors.GatedRepoError):
        code, problem = Code.NOT_FOUND, "is gated; accept its terms on the Hugging Face Hub and set HF_TOKEN, or"
    elif is_refusal(error):
        code, problem = Code.NOT_FOUND, "is missing from the Hugging Face Hub or private; set HF_TOKEN, or"
    elif is_offline():
        code, problem = Code.NOT_FOUND, "is not cached, and offline mode is on;"
    else:
        code, problem = Code.TRY_LATER, "cannot be downloaded, because the Hugging Face Hub does not answer; retry, or"
    message = f"the data set {path} {problem} put a copy into the folder {path} of MUSTER_DATA_DIR"
    if path in _ALWAYS_GATED and not isinstance(error, huggingface_hub.errors.GatedRepoError):
        message += ". A download requires that you accept its terms on the Hub and set HF_TOKEN"
    return TaskError(code, f"{message}. {advice}" if advice else message, needs_client=True)


def _rows_in_cards(folder: Path, path: str, name: str | None, split: str) -> int | None:
    """From the data set's README in the Hub's cache, or else from that of the copy."""
    cached = None
    with contextlib.suppress(ValueError):  # The path is no name of a repository.
        cached = huggingface_hub.try_to_load_from_cache(path, "README.md", repo_type="dataset")
    for card in ([Path(cached)] if isinstance(cached, str) else []) + [folder / "README.md"]:
        with contextlib.suppress(OSError, ValueError, TypeError, LookupError, AttributeError, yaml.YAMLError):
            found = yaml.safe_load(re.split(r"^---\s*$", card.read_text("utf-8"), flags=re.MULTILINE)[1])
            listed = found["dataset_info"]
            configs = {
                one.get("config_name", "default"): one for one in (listed if isinstance(listed, list) else [listed])
            }
            config = configs[name or (next(iter(configs)) if len(configs) == 1 else "default")]
            return int({one["name"]: one for one in config["splits"]}[split]["num_examples"])
    return None


def _declares_gate(card: Path) -> bool:
    return (
        card.is_file() and re.search(rb"^(extra_gated_\w+:|gated: *true)", card.read_bytes(), re.MULTILINE) is not None
    )
