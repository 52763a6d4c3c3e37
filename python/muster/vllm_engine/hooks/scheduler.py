"""Lets requests that read the logits of their input use the prefix cache, unlike vLLM's own `prompt_logprobs`."""

from typing import Any

from vllm.v1.core.sched.async_scheduler import AsyncScheduler
from vllm.v1.core.sched.scheduler import Scheduler


class PrefixScheduler(Scheduler):  # type: ignore[misc]
    """Takes only the positions before `first_read` from the cache."""

    def _get_local_prefix_cache_hit(self, request: Any, max_cache_hit_length: int | None = None) -> Any:
        limits = (max_cache_hit_length, request.sampling_params.extra_args["first_read"])
        return super()._get_local_prefix_cache_hit(request, min((n for n in limits if n is not None), default=None))


class AsyncPrefixScheduler(PrefixScheduler, AsyncScheduler):  # type: ignore[misc]
    """Also plans each step while the previous one is being computed."""
