"""What `muster serve` passes to this program, as one JSON argument. src/cli/serve/ writes it."""

import json
from dataclasses import dataclass, field
from typing import Any

Json = dict[str, Any]


@dataclass(frozen=True)
class ModelSettings:
    name: str  # As the user typed it.
    ask_arguments: list[str] = field(default_factory=list)  # Of `muster ask --stream`.
    response_template: str = "auto"
    defaults: Json = field(default_factory=dict)  # From --gen_kwargs and --seed, with the keys of `muster ask`.
    template_arguments: Json = field(default_factory=dict)
    think_end_token: str = ""
    images: bool = False  # From Settings.


@dataclass(frozen=True)
class Settings:
    models: list[ModelSettings]
    bin: str  # The folder of the program `muster`.
    host: str
    port: int  # 0: any free one.
    control_fd: int  # A socket that ends when `muster serve` is interrupted or dies. A byte reports the start.
    has_lenders: bool
    aliases: list[str]
    ignored_fields: list[str]
    replays: bool
    ledger: str  # The file of SampleLedger.
    images: bool = False


def read_settings(text: str) -> Settings:
    given = json.loads(text)
    models = [ModelSettings(**model, images=given.get("images", False)) for model in given["models"]]
    return Settings(**given | {"models": models})
