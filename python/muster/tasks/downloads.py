"""Limits what a step downloads on a coordinator, whose disk and build threads serve all researchers."""

import shutil
from pathlib import Path
from typing import Any

import datasets
from datasets.utils.file_utils import is_remote_url, xgetsize
from datasets.utils.py_utils import NestedDataStructure

from muster.tasks.errors import Code, TaskError

MAX_DOWNLOAD_BYTES = 10 << 30
_DISK_BYTES_PER_BYTE = 4  # `datasets` keeps each file, and an uncompressed copy of its rows.
_REMEDY = "add --score_locally, or ask the operator to put the data into --data_dir"


def limit_downloads() -> None:
    """Makes `datasets` check the sizes of files before it downloads them. A cached data set does not count."""
    download = datasets.DownloadManager.download
    sizes: dict[str, int] = {}

    def checked(manager: Any, files: object) -> Any:
        added_bytes = 0
        for url in map(str, NestedDataStructure(files).flatten()):
            if is_remote_url(url) and url not in sizes:
                sizes[url] = xgetsize(url, manager.download_config)
                added_bytes += sizes[url]
                _check(sum(sizes.values()), added_bytes)
        return download(manager, files)

    datasets.DownloadManager.download = checked


def _check(total_bytes: int, added_bytes: int) -> None:
    cache = Path(datasets.config.HF_DATASETS_CACHE).absolute()
    free_bytes = shutil.disk_usage(next(filter(Path.exists, (cache, *cache.parents)))).free
    if total_bytes > MAX_DOWNLOAD_BYTES:
        problem = f"exceeds the {MAX_DOWNLOAD_BYTES >> 30} GiB that a coordinator downloads for a job"
    elif added_bytes * _DISK_BYTES_PER_BYTE > free_bytes:
        problem = f"does not fit into the {free_bytes >> 20} MiB that are free on the coordinator's disk"
    else:
        return
    raise TaskError(Code.UNSUPPORTED, f"the tasks' data {problem}; {_REMEDY}", needs_client=True)
