"""Keeps a task's libraries from running code that a model or its answers supply."""

import ast
import sys
from typing import Any

_OUTSIDE_EVENTS = frozenset(
    (
        "os.exec",
        "os.posix_spawn",
        "os.system",
        "subprocess.Popen",
        "socket.connect",
        "socket.getaddrinfo",
        "socket.sendto",
    )
)


def forbid_hub_metrics() -> None:
    """For a metric that it does not know, lm-eval would have `evaluate` download a script."""
    sys.modules["evaluate"] = None  # type: ignore[assignment]


def forbid_tokenizer_code() -> None:
    """RULER and BABILong load the model's tokenizer with trust_remote_code=True."""
    from transformers import AutoTokenizer

    load = AutoTokenizer.from_pretrained
    AutoTokenizer.from_pretrained = lambda *names, **options: load(*names, **options | {"trust_remote_code": False})


def forbid_programs_and_connections() -> None:
    """Lasts until the process ends."""

    def check(event: str, _: object) -> None:
        if event in _OUTSIDE_EVENTS:
            raise PermissionError(f"a coordinator does not allow {event} while it scores; add --score_locally")

    sys.addaudithook(check)


def restrict_sympy() -> None:
    """SymPy parses a string by passing it to `eval`. This lets such code only build mathematical expressions."""
    import sympy
    from sympy.parsing import sympy_parser

    def is_mathematical(value: object) -> bool:
        is_expression = issubclass(value if isinstance(value, type) else type(value), sympy.Basic)
        return is_expression or str(getattr(value, "__module__", "")).startswith("sympy.functions.")

    def check(tree: ast.AST, names: dict[str, Any]) -> None:
        for node in ast.walk(tree):
            if isinstance(node, ast.Attribute) or (
                isinstance(node, ast.Name) and not is_mathematical(names.get(node.id))
            ):
                raise ValueError("not a mathematical expression")

    stringify = sympy_parser.stringify_expr

    def stringify_checked(text: str, own: dict[str, Any], common: dict[str, Any], *more: Any) -> str:
        code: str = stringify(text, own, common, *more)
        check(ast.parse(code.strip(), mode="eval"), common | own)
        return code

    sympy_parser.stringify_expr = stringify_checked
