"""The endpoint's Codec on tiny models, for tests that run in its Python environment."""

import itertools
import os
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.serve.support import Json, user, write_chat_model
from tests.support.byte_model import END_TOKEN, write_byte_model
from tests.support.programs import ROOT

sys.path.insert(0, str(ROOT / "python"))
from muster.tasks import process

process.prepare()
from muster.serve.codec import Codec, Prepared
from muster.serve.inputs.request import read_request
from muster.serve.inputs.settings import ModelSettings

FOLDER = tempfile.TemporaryDirectory()
REAL_TEMPLATES = ROOT / "build/deps/llama-source/models/templates"
_folders = (os.path.join(FOLDER.name, str(number)) for number in itertools.count())


def codec_of(form: str = "qwen-json", files: dict[str, str] | None = None, **settings: Any) -> Codec:
    folder = write_chat_model(next(_folders), form)
    for name, text in (files or {}).items():
        Path(folder, name).write_text(text)
    return Codec(ModelSettings("lab/chat", **settings), {"path": folder, "generation": {}})


def real_codec(template: str, special_tokens: Sequence[str] = (), **settings: Any) -> Codec:
    folder = write_byte_model(Path(next(_folders)), 1 << 16, special_tokens)
    Path(folder, "chat_template.jinja").write_bytes((REAL_TEMPLATES / f"{template}.jinja").read_bytes())
    return Codec(ModelSettings("lab/chat", **settings), {"path": folder, "generation": {}})


def prepare(codec: Codec, **body: Any) -> Prepared:
    is_chat = "prompt" not in body
    request = read_request({"messages": [user("Hello")]} | body if is_chat else body, is_chat)
    return codec.prepare(request.inputs[0], request.settings)


def read(codec: Codec, prepared: Prepared, text: str, ending: str = "end_token") -> Any:
    ids = [*text.encode(), *([END_TOKEN] if ending == "end_token" else [])]
    response: Json = {"text": text, "token_ids": ids, "ending": ending}
    return codec.read(prepared.reading, response)
