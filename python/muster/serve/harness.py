"""Starts the user's harness with the variables that lead it to the endpoint."""

import asyncio
import sys
from collections.abc import Mapping
from pathlib import Path

from muster.api.program import ending_with_parent

# The variables of the address and the key: for OpenAI's clients, BFCL and LiteLLM.
_CLIENT_VARIABLES = (
    ("OPENAI_BASE_URL", "OPENAI_API_KEY"),
    ("REMOTE_OPENAI_BASE_URL", "REMOTE_OPENAI_API_KEY"),
    ("HOSTED_VLLM_API_BASE", "HOSTED_VLLM_API_KEY"),
)
_PLACEHOLDER_KEYS = ("empty", "none", "dummy")


def endpoint_variables(url: str, host: str, key: str, environment: Mapping[str, str]) -> dict[str, str]:
    variables = {"VLLM_BASE_URL": url, "VLLM_API_KEY": key}
    for url_name, key_name in _CLIENT_VARIABLES:
        # The user's own key or server is for a judge.
        own_key, has_other_server = environment.get(key_name, ""), environment.get(url_name, "") not in ("", url)
        is_placeholder = own_key in ("", key) or own_key.lower() in _PLACEHOLDER_KEYS
        if (is_placeholder and not has_other_server) or (key_name == "OPENAI_API_KEY" and not own_key):
            variables |= {url_name: url, key_name: key}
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
