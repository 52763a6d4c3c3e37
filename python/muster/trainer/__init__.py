"""Evaluates the checkpoints of transformers' Trainer while it trains. See docs/reference/python.md."""

from muster import versions

if _problem := versions.unmet(versions.CALLBACK, "transformers"):
    raise ImportError(f"cannot load muster's Trainer callback: {_problem}")

from muster.trainer.callback import MusterCallback

__all__ = ["MusterCallback"]
