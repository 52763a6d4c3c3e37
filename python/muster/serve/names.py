"""The names by which requests choose a model."""

import os

from muster.serve.inputs.errors import EXIT_USAGE, ApiError, FatalError
from muster.serve.model import ServedModel


class Names:
    def __init__(self, models: list[ServedModel], aliases: list[str]) -> None:
        """`aliases` are the values of --alias. Raises FatalError for an invalid one."""
        self._models = models
        self.listed = {model.name: model for model in models}
        for alias in aliases:
            name, _, target = alias.partition("=")
            try:
                model = self.find(target or None)
            except ApiError as error:
                raise FatalError(f"--alias {alias} must be NAME=MODEL, but {error.message}", EXIT_USAGE) from None
            if not name or self.listed.setdefault(name, model) is not model:
                raise FatalError(f"--alias {alias} needs a name that no other model has", EXIT_USAGE)

    def find(self, name: str | None) -> ServedModel:
        """A name may lack the revision, the organization or a directory's parents, if only one model fits."""
        if name in self.listed:
            return self.listed[name]
        found = [model for model in self._models if name is None or name in _short_names(model.name)]
        if len(found) == 1:
            return found[0]
        problem = "no model was named" if name is None else f"the model '{name[:200]}' is not served"
        raise ApiError(f"{problem}; use one of: {', '.join(self.listed)}", "model", "model_not_found", 404)


def _short_names(name: str) -> set[str]:
    return {short for whole in (name.rstrip("/"), name.partition("@")[0]) for short in (whole, os.path.basename(whole))}
