"""The versions of other packages that muster works with. `./dev test versions` tests both ends of each range."""

import importlib.metadata
import re
import shlex
from collections.abc import Sequence
from typing import NamedTuple

RELEASE = 10  # This package's own, as kRelease in src/wire/release.h.


class Range(NamedTuple):
    """From `oldest` up to, but excluding, `below`. With `is_exact`, only `oldest`."""

    package: str
    oldest: str
    below: str = ""
    is_exact: bool = False

    def __str__(self) -> str:
        return f"{self.package}{'==' if self.is_exact else '>='}{self.oldest}" + (self.below and f",<{self.below}")

    def allows(self, version: str) -> bool:
        """Suffixes do not count, so a vendor's build such as 2.6.0a0+ecf3bae is version 2.6.0."""
        release = _release(version)
        if self.is_exact:
            return release == _release(self.oldest)
        return _release(self.oldest) <= release and (not self.below or release < _release(self.below))


# Machines compare their answers, so the packages that define a model have closed ranges: transformers 5.22 tokenizes
# some models differently, and PEFT ignores the settings of later versions. Another PyTorch only rounds differently.
_ENGINE_TRANSFORMERS = Range("transformers", "5.23", "5.28")
ENGINE = (
    Range("torch", "2.6"),  # Before that, a pickle can run code despite weights_only.
    _ENGINE_TRANSFORMERS,
    Range("peft", "0.22", "0.23"),
    Range("accelerate", "1.3"),
    Range("cbor2", "5.6"),
    Range("gguf", "0.17"),
    Range("numpy", "1.26"),
    Range("protobuf", "5.28"),
    Range("safetensors", "0.8"),
    Range("sentencepiece", "0.2"),
)
# Pillow decodes files from strangers, so it must be recent. Each torchvision requires one version of PyTorch.
IMAGES = (*ENGINE, Range("pillow", "12.1"), Range("torchvision", "0.21"))
# muster attaches to vLLM's internals. vLLM pins PyTorch, and transformers computes the reference of the self-check.
VLLM = (Range("vllm", "0.36", "0.37"), _ENGINE_TRANSFORMERS, Range("accelerate", "1.3"))
# The endpoint counts tokens as the engines do, and uses transformers' response parser.
SERVE = (Range("aiohttp", "3.11"), Range("jinja2", "3.1.6"), Range("jsonschema", "4.21"), _ENGINE_TRANSFORMERS)
# The plugin uses transformers only for tokenizers, and the callback only for its Trainer.
_CLIENT_TRANSFORMERS = Range("transformers", "4.50")
LM_EVAL = Range("lm_eval", "0.4.13", is_exact=True)  # lm_eval_adapter.py uses its private parts.
PLUGIN = (LM_EVAL, _CLIENT_TRANSFORMERS)
CALLBACK = (_CLIENT_TRANSFORMERS,)


def conflict(ranges: Sequence[Range]) -> str:
    """One line on the installed versions that are out of range, or "". It imports none of the packages."""
    found = {needed: installed(needed.package) for needed in ranges}
    lacking = [needed for needed, version in found.items() if not needed.allows(version)]
    wrong = " and ".join(f"{needed.package} {found[needed]}" for needed in lacking if found[needed])
    return wrong and f"it does not work with {wrong}; run: pip install {shlex.join(map(str, lacking))}"


def unmet(ranges: Sequence[Range], extra: str) -> str:
    """Like `conflict`, but it also reports a missing package, which the wheel's `extra` installs."""
    missing = next((needed.package for needed in ranges if not installed(needed.package)), "")
    return conflict(ranges) or (missing and f"{missing} is not installed; install muster's extra [{extra}]")


def installed(package: str) -> str:
    try:
        return importlib.metadata.version(package) or ""
    except (importlib.metadata.PackageNotFoundError, FileNotFoundError, KeyError):  # Or half uninstalled.
        return ""


def _release(version: str) -> tuple[int, ...]:
    return tuple(int(number) for number in re.split(r"[^\d.]", version)[0].split(".") if number)
