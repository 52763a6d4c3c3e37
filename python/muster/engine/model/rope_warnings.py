"""Collects transformers' warnings about a configuration's position embeddings."""

import contextlib
import logging
from collections.abc import Iterator


@contextlib.contextmanager
def rope_warnings() -> Iterator[list[str]]:
    """transformers only logs RoPE settings that are unknown or out of range, and then runs the model."""
    messages: list[str] = []

    def collect(record: logging.LogRecord) -> bool:
        messages.append(record.getMessage())
        return False

    logger = logging.getLogger("transformers.modeling_rope_utils")
    level = logger.level
    logger.setLevel(logging.WARNING)
    logger.addFilter(collect)
    try:
        yield messages
    finally:
        logger.removeFilter(collect)
        logger.setLevel(level)
