"""The errors of requests and of the program."""

from muster.serve.inputs.settings import Json

EXIT_FAILED = 1
EXIT_USAGE = 2
EXIT_UNAVAILABLE = 69
EXIT_UNSUPPORTED = 78
EXIT_INTERRUPTED = 130

_MAX_MESSAGE_CHARACTERS = 1000
_TYPES = {401: "authentication_error", 403: "permission_error", 429: "rate_limit_error"}


class ApiError(Exception):
    """Fails one request. OpenAI's clients retry the statuses 429 and 5xx, so only those may be temporary."""

    def __init__(self, message: str, param: str | None = None, code: str = "invalid_value", status: int = 400) -> None:
        super().__init__(message, param, code, status)  # For pickle.
        self.message = message[:_MAX_MESSAGE_CHARACTERS]
        self.param = param and param[:_MAX_MESSAGE_CHARACTERS]
        self.code = code
        self.status = status

    def body(self) -> Json:
        kind = "server_error" if self.status >= 500 else _TYPES.get(self.status, "invalid_request_error")
        return {"error": {"message": self.message, "type": kind, "param": self.param, "code": self.code}}


def unsupported(param: str, advice: str = "remove it") -> ApiError:
    return ApiError(f"'{param}' is not supported; {advice}", param, "unsupported_parameter")


class FatalError(Exception):
    """Ends the program. The message is empty if `muster ask` has printed it."""

    def __init__(self, message: str, exit_code: int = EXIT_UNSUPPORTED) -> None:
        super().__init__(message, exit_code)
        self.message = message
        self.exit_code = exit_code
