"""The commands that work on files: score, generate, encode and info."""

import dataclasses
import json
import sys
from collections.abc import Mapping
from pathlib import Path

from muster.engine.base.errors import EngineError, log
from muster.engine.base.options import Options
from muster.engine.base.requests import KINDS, Request, Result, as_text, parse_score_request
from muster.engine.cores import CoreShare, set_process_name
from muster.engine.engine import Engine
from muster.engine.generate_lines import LineParser, to_line
from muster.engine.json_lines import read_lines, write_lines
from muster.engine.lease import Lease
from muster.engine.model import devices
from muster.engine.model.description import describe
from muster.engine.model.tokenizer import load_tokenizer
from muster.engine.scoring.encoding import Encoder

_MAX_REQUESTS_AT_ONCE = 4096  # Bounds the memory for token ids.


def score(options: Options, requests: Path, output: Path) -> None:
    _answer_file(options, read_lines(requests, parse_score_request), requests, output)


def generate(options: Options, requests: Path, output: Path) -> None:
    _answer_file(options, read_lines(requests, LineParser(options)), requests, output)


def encode(options: Options, texts: Path, output: Path) -> None:
    lines = read_lines(texts, lambda value: as_text(value, "a line"))
    encoder = Encoder(load_tokenizer(options), options.add_bos_token, options.prefix_token_id)
    write_lines(output, map(encoder.encode, lines.values()))


def info(options: Options) -> None:
    model = describe(options)
    config = model.config.get_text_config()
    heads = getattr(config, "num_attention_heads", None)
    device = "cuda" if options.device != "cpu" and devices.has_gpu() else "cpu"
    fields = {
        "engine": "transformers",
        "kinds": KINDS,
        "architecture": model.config.model_type,
        "parameters": model.parameters,
        "layers": getattr(config, "num_hidden_layers", None),
        "hidden": getattr(config, "hidden_size", None),
        "heads": heads,
        "kv_heads": getattr(config, "num_key_value_heads", heads),
        "vocabulary": getattr(config, "vocab_size", None),
        "max_length": model.max_length,
        "tensors": len(model.checkpoint.tensors) or None,
        "dtype": model.dtype,
        "threads": CoreShare(options.threads).threads(),
        "numeric_class": devices.numeric_class(model.dtype, device),
        "approximate": True,
        "memory_bytes": model.memory_bytes,
        "note": "; ".join(model.notes),
    }
    print(json.dumps({key: value for key, value in fields.items() if value is not None}, indent=2), flush=True)


def _answer_file(options: Options, requests: Mapping[int, Request], source: Path, output: Path) -> None:
    set_process_name(at_work=True)
    engine = Engine(options)
    numbers = list(requests)
    results: dict[int, Result] = {}
    cut = 0
    for begin in range(0, len(numbers), _MAX_REQUESTS_AT_ONCE):
        lease = Lease({number: [requests[number]] for number in numbers[begin : begin + _MAX_REQUESTS_AT_ONCE]})
        while not lease.is_finished:
            for answer in lease.step(engine):
                if isinstance(answer.outcome, EngineError):
                    raise answer.outcome.within(f"{source}:{answer.item}")
                results[answer.item] = answer.outcome[0]
                cut += answer.is_cut
            _show_progress(len(results), len(numbers))
    if cut:
        log(f"note: {cut} of {len(numbers)} prompts were cut to fit the model")
    write_lines(output, (dataclasses.asdict(to_line(requests[number], results[number])) for number in numbers))


def _show_progress(done: int, total: int) -> None:
    if sys.stderr.isatty():
        print(f"\r{done} of {total} requests", end="\n" if done == total else "", file=sys.stderr, flush=True)
