"""Keeps a checkpoint's model files until they are evaluated, even if the trainer deletes the checkpoint."""

import contextlib
import os
import shutil
from collections.abc import Callable
from pathlib import Path

_PREFIX = "checkpoint-"
_TRAINING_STATE = ("*.pt", "*.pth", "optimizer*", "pytorch_model_fsdp*", "training_args.bin", "trainer_state.json")


class Snapshots:
    """Folders of hard links, in OUTPUT_DIR/_muster/NAME/checkpoint-STEP.

    Trainer.push_to_hub skips names that begin with "_". NAME is that of OUTPUT_DIR, because the pool labels a model
    with the last two components of its path. src/wire/model/model_label.cc maps it back to the checkpoint's path.
    """

    def __init__(self, output_dir: str) -> None:
        self._output_dir = Path(output_dir).resolve()
        self.folder = self._output_dir / "_muster" / self._output_dir.name
        self.partial = self.folder / "partial"

    def path(self, step: int) -> Path:
        return self.folder / f"{_PREFIX}{step}"

    def checkpoint(self, step: int) -> Path:
        return self._output_dir / f"{_PREFIX}{step}"

    def steps(self) -> list[int]:
        return _steps_in(self.folder)

    def checkpoint_steps(self) -> list[int]:
        return _steps_in(self._output_dir)

    def take(self, step: int) -> None:
        """Links the files of a saved checkpoint. Raises OSError."""

        def link_files(folder: Path) -> None:
            folder.mkdir(parents=True)
            for file in self.checkpoint(step).iterdir():
                if file.is_file() and not any(file.match(pattern) for pattern in _TRAINING_STATE):
                    _link_or_copy(file, folder / file.name)

        self.write(step, link_files)

    def write(self, step: int, save: Callable[[Path], None]) -> None:
        """`save` creates and fills the folder `partial`. A snapshot is either complete or absent."""
        for stale in (self.partial, self.path(step)):
            shutil.rmtree(stale, ignore_errors=True)
        try:
            save(self.partial)
            self.partial.rename(self.path(step))
        finally:
            shutil.rmtree(self.partial, ignore_errors=True)

    def remove(self, step: int) -> None:
        shutil.rmtree(self.path(step), ignore_errors=True)

    def remove_empty_folders(self) -> None:
        with contextlib.suppress(OSError):
            self.folder.rmdir()
            self.folder.parent.rmdir()


def _steps_in(folder: Path) -> list[int]:
    names = (path.name.removeprefix(_PREFIX) for path in folder.glob(_PREFIX + "*"))
    return sorted(int(name) for name in names if name.isdecimal())


def _link_or_copy(source: Path, target: Path) -> None:
    try:
        os.link(source, target)
    except OSError:  # Mounted buckets have no hard links.
        shutil.copyfile(source, target)
