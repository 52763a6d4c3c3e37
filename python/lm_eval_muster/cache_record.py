"""Records in the file of --use_cache which model gave its answers. lm-eval's keys do not name the model."""

from collections.abc import MutableMapping
from typing import Any

_KEY = "muster"  # lm-eval's own keys are hashes.
_OTHER_MODEL = "the file of --use_cache has answers of another model or commit; use one file per model"


class CacheRecord:
    """`identity` describes the model of this run. Without --use_cache, `store` is an empty dictionary."""

    def __init__(self, store: MutableMapping[str, Any], identity: dict[str, Any]) -> None:
        self._store = store
        self._identity = identity
        self._record: dict[str, Any] = store.get(_KEY) or {"identity": identity, "model": {}, "notes": []}

    @property
    def model(self) -> dict[str, str]:
        """The commit and dtype of the first job whose answers were stored. Empty before that."""
        return dict(self._record["model"])

    @property
    def notes(self) -> list[str]:
        """The notes of all jobs whose answers were stored."""
        other = [] if self._record["identity"] == self._identity else [_OTHER_MODEL]
        return list(dict.fromkeys([*self._record["notes"], *other]))

    def add_job(self, model: dict[str, str], notes: list[str]) -> None:
        first = self.model or model
        other = [] if (first["commit"], first["dtype"]) == (model["commit"], model["dtype"]) else [_OTHER_MODEL]
        self._record |= {"model": first, "notes": [*self.notes, *notes, *other]}
        self._store[_KEY] = self._record
