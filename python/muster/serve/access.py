"""Decides which requests may use the endpoint."""

import hmac
import ipaddress
import re
import secrets
from collections.abc import Mapping

from muster.serve.inputs.errors import EXIT_USAGE, ApiError, FatalError

_HOST = re.compile(r"(?:\[([^\]]+)\]|([^:]+))(?::\d+)?")


class Access:
    def __init__(self, chosen_key: str, host: str) -> None:
        """`chosen_key` is empty for a random one, or "none". `host` is the IP address that the endpoint listens on."""
        self.is_local = _is_loopback(host)
        self.needs_key = chosen_key != "none"
        if not (self.needs_key or self.is_local):
            raise FatalError("--api_key none requires a loopback address; remove it or --listen", EXIT_USAGE)
        if not re.fullmatch("[!-~]*", chosen_key):
            raise FatalError("the API key must consist of visible ASCII characters", EXIT_USAGE)
        # A flag's value must not begin with a hyphen, and OpenAI's clients need some key.
        self.key = (chosen_key or secrets.token_urlsafe(32).replace("-", "_")) if self.needs_key else "EMPTY"

    def check(self, headers: Mapping[str, str], is_status: bool) -> None:
        """Raises ApiError. `is_status`: the route only shows that the endpoint runs, and which models it has."""
        given = headers.get("Authorization", "").encode(errors="replace")
        if self.needs_key and hmac.compare_digest(given, f"Bearer {self.key}".encode()):
            return
        if self.needs_key and not (is_status and self.is_local):
            message = "the API key is missing or wrong; use the one in VLLM_API_KEY, or choose one with --api_key"
            raise ApiError(message, code="invalid_api_key", status=401)
        # A web page can send requests to this machine, and can make its own name resolve to it.
        host = headers.get("Host", "")
        parts = _HOST.fullmatch(host)
        if not (parts and _is_loopback(parts[1] or parts[2])):
            message = "without a key, the header Host must be localhost or a loopback address"
            raise ApiError(message, code="foreign_host", status=403)
        if headers.get("Origin") not in (None, f"http://{host}"):
            raise ApiError("without a key, requests of another Origin are refused", code="foreign_origin", status=403)


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host.lower() == "localhost"
