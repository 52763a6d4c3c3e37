"""A real model that writes given texts: its next token depends only on the last one."""

import itertools
import json
import math
import random
import struct
from collections.abc import Mapping, Sequence
from pathlib import Path

from tests.support.byte_model import END_TOKEN, write_byte_model

_WIDTH = 16


def _direction(generator: random.Random) -> list[float]:
    values = [generator.gauss(0, 1) for _ in range(_WIDTH)]
    length = math.hypot(*values)
    return [value / length for value in values]


def _write_weights(file: Path, successors: Sequence[int]) -> None:
    """The layer adds nothing. A token's embedding is the output row of its successor."""
    content = file.read_bytes()
    header = json.loads(content[8 : 8 + struct.unpack_from("<Q", content)[0]])
    generator = random.Random(1)
    rows = [_direction(generator) for _ in successors]
    tables = {"model.embed_tokens.weight": [rows[one] for one in successors], "lm_head.weight": rows}
    data = b""
    for name in header | tables:
        shape = [len(rows), _WIDTH] if name in tables else header[name]["shape"]
        values = [*itertools.chain(*tables[name])] if name in tables else [8.0 * (len(shape) == 1)] * math.prod(shape)
        header[name] = {"dtype": "F32", "shape": shape, "data_offsets": [len(data), len(data) + 4 * len(values)]}
        data += struct.pack(f"<{len(values)}f", *values)
    text = json.dumps(header).encode()
    text += b" " * (-len(text) % 8)
    file.write_bytes(struct.pack("<Q", len(text)) + text + data)


def write_chain_model(
    folder: Path, replies: Mapping[str, Sequence[str]], template: str, markers: Sequence[str] = ()
) -> str:
    """`replies` maps a prompt's last character to the tokens that follow. Each token has one successor.

    The tokenizer names the `markers` as added tokens, and the other tokens only in its vocabulary.
    """
    write_byte_model(folder, context=40960)
    tokenizer = json.loads((folder / "tokenizer.json").read_text())
    vocabulary = tokenizer["model"]["vocab"]
    vocabulary["<|endoftext|>"] = END_TOKEN
    successors = {}
    for last, pieces in replies.items():
        spelled = [piece.replace(" ", "Ġ").replace("\n", "Ċ") for piece in (last, *pieces)]
        chain = [vocabulary.setdefault(piece, len(vocabulary)) for piece in spelled]
        successors.update(itertools.pairwise(chain))
    added = tokenizer["added_tokens"]
    added += [added[0] | {"id": vocabulary[marker], "content": marker, "special": False} for marker in markers]
    config = json.loads((folder / "config.json").read_text())
    config |= {"vocab_size": len(vocabulary), "tie_word_embeddings": False}
    (folder / "config.json").write_text(json.dumps(config))
    (folder / "tokenizer.json").write_text(json.dumps(tokenizer))
    (folder / "chat_template.jinja").write_text(template)
    _write_weights(folder / "model.safetensors", [successors.get(one, END_TOKEN) for one in range(len(vocabulary))])
    return str(folder)
