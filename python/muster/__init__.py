"""Evaluates language models on a pool of machines. See docs/reference/python.md."""

# The engine also imports this package, so the API is loaded on first use.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from muster.api import *  # noqa: F403
else:

    def __getattr__(name: str) -> object:
        import importlib.util

        # `from muster import versions` asks for the attribute before it imports the module.
        if not (name.isidentifier() and importlib.util.find_spec(f"muster.{name}")):
            api = importlib.import_module("muster.api")
            if name == "__all__" or name in api.__all__:
                return getattr(api, name)
        raise AttributeError(f"module 'muster' has no attribute {name!r}")

    def __dir__() -> list[str]:
        return [*globals(), *__getattr__("__all__")]
