"""Starts the user's harness with the variables that lead it to the endpoint."""

import asyncio
import sys
from collections.abc import Mapping
from pathlib import Path

from muster.api.program import ending_with_parent


def endpoint_variables(url: str, host: str, key: str, environment: Mapping[str, str]) -> dict[str, str]:
    variables = {"VLLM_BASE_URL": url, "VLLM_API_KEY": key}
    if not environment.get("OPENAI_API_KEY"):  # The user's own key is for a hosted judge.
        variables |= {"OPENAI_BASE_URL": url, "OPENAI_API_KEY": key}
    # Clients send even requests for this machine to a proxy, which would see the key.
    if any(environment.get(name) for name in ("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY")):
        direct = environment.get("no_proxy") or environment.get("NO_PROXY")
        if direct != "*":
            variables |= dict.fromkeys(("no_proxy", "NO_PROXY"), f"{direct},{host}" if direct else host)
    return variables


async def start_harness(command: list[str], environment: Mapping[str, str]) -> asyncio.subprocess.Process:
    """The result is the harness's guard. Terminating it ends the harness and all its descendants."""
    guard = [sys.executable, "-I", "-S", str(Path(__file__).with_name("harness_guard.py"))]
    return await asyncio.create_subprocess_exec(*ending_with_parent([*guard, *command]), env=environment)
