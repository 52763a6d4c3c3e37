"""The engine's errors, with the codes and exit codes of src/base/result.cc."""

import enum
import sys
import unicodedata

NOT_FINITE = "the model gave a number that is not finite; check its weights, and avoid dtype=float16"


class Code(enum.Enum):
    """Why something failed. UNSUPPORTED and DATA_LOSS mean that it would fail on any machine."""

    INVALID_ARGUMENT = "invalid argument"
    UNSUPPORTED = "unsupported"
    NOT_FOUND = "not found"
    DISK = "disk"
    DATA_LOSS = "data loss"
    FAILED = "failed"

    @property
    def exit_code(self) -> int:
        return {Code.INVALID_ARGUMENT: 2, Code.DISK: 74, Code.FAILED: 1}.get(self, 78)


class EngineError(Exception):
    """A failure with a message for the user. `cause` is the protocol's, or empty."""

    cause = ""

    def __init__(self, code: Code, message: str) -> None:
        super().__init__(message)
        self.code = code

    def within(self, place: object) -> "EngineError":
        """Returns the same error with `place` before its message."""
        error = EngineError(self.code, f"{place}: {self}")
        error.cause = self.cause
        return error


class GpuFault(EngineError):
    """The card is lost or too full. The worker gives the items to another card or engine."""

    cause = "gpu fault"

    def __init__(self, message: str) -> None:
        super().__init__(Code.FAILED, message)


class CacheTooSmall(EngineError):
    """A request exceeds the KV cache. The worker spreads the model over more cards if it can."""

    cause = "cache too small"

    def __init__(self, message: str) -> None:
        super().__init__(Code.FAILED, message)


def is_out_of_memory(error: BaseException) -> bool:
    """Recognizes failed allocations. PyTorch reports those of the CPU as a plain RuntimeError."""
    phrases = ("out of memory", "can't allocate memory", "cannot allocate memory", "bad_alloc", "alloc_failed")
    return isinstance(error, MemoryError) or any(phrase in str(error).lower() for phrase in phrases)


def as_engine_error(error: Exception, otherwise: Code = Code.FAILED) -> EngineError:
    """Translates a library's exception. Faults of this machine never get the code `otherwise`."""
    if isinstance(error, EngineError):
        return error
    if is_out_of_memory(error):
        return EngineError(Code.FAILED, "out of memory; use a machine with more memory, or a 16-bit dtype")
    if isinstance(error, OSError) and error.errno is not None:
        code = Code.NOT_FOUND if isinstance(error, FileNotFoundError) else Code.DISK
        return EngineError(code, f"{error.filename}: {error.strerror}" if error.filename else str(error))
    text = printable(str(error), 500)
    is_gpu_fault = any(word in text for word in ("CUDA", "CUBLAS", "cuDNN", "HIP"))
    return EngineError(Code.FAILED if is_gpu_fault else otherwise, f"{type(error).__name__}: {text}")


def printable(text: str, max_bytes: int = 2000) -> str:
    """Returns one line without control characters. Messages may quote a model's files."""
    line = "".join("\ufffd" if unicodedata.category(c) in ("Cc", "Cf", "Cs") else c for c in " ".join(text.split()))
    data = line.encode()
    return line if len(data) <= max_bytes else data[:max_bytes].decode(errors="ignore") + "…"


def log(message: str) -> None:
    print(f"muster-engine: {printable(message)}", file=sys.stderr, flush=True)
