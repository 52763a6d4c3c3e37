"""Tiny random GGUF files. Token n is the byte n, and the width suits K-quants."""

import ctypes
from pathlib import Path

import gguf
import numpy as np

from tests.support.programs import MODELS, WITH_LLAMA

SMOL_F32 = Path(MODELS).parent / "deps/smol-gguf/F32.gguf"
WIDTH, HEAD, WINDOW = 256, 64, 24
END_TOKEN, BEGIN_TOKEN = 256, 257
ARCHITECTURES = {"dense": "llama", "experts": "llama", "window": "gemma3", "recurrent": "mamba", "hybrid": "lfm2"}


def layer_shapes(kind, number):
    square = (WIDTH, WIDTH)
    shapes = {"attn_norm": (WIDTH,)}
    if kind == "recurrent":
        inner = 2 * WIDTH
        shapes |= {
            "ssm_in": (2 * inner, WIDTH),
            "ssm_conv1d": (inner, 4),
            "ssm_x": (64, inner),
            "ssm_dt": (inner, 32),
            "ssm_out": (WIDTH, inner),
        }
        others = {"ssm_conv1d.bias": (inner,), "ssm_dt.bias": (inner,), "ssm_a": (inner, 16), "ssm_d": (inner,)}
        return {f"{name}.weight": shape for name, shape in shapes.items()} | others
    shapes["ffn_norm"] = (WIDTH,)
    if kind == "experts":
        shapes |= {f"ffn_{name}_exps": (4, *square) for name in ("gate", "up", "down")} | {"ffn_gate_inp": (4, WIDTH)}
    else:
        shapes |= {f"ffn_{name}": square for name in ("gate", "up", "down")}
    if kind == "hybrid" and number == 0:
        shapes |= {"shortconv.conv": (WIDTH, 3), "shortconv.in_proj": (3 * WIDTH, WIDTH), "shortconv.out_proj": square}
    else:
        shapes |= {"attn_q": square, "attn_k": (HEAD, WIDTH), "attn_v": (HEAD, WIDTH), "attn_output": square}
        if kind in ("window", "hybrid"):
            shapes |= {"attn_q_norm": (HEAD,), "attn_k_norm": (HEAD,)}
    if kind == "window":
        shapes |= {"post_attention_norm": (WIDTH,), "post_ffw_norm": (WIDTH,)}
    return {f"{name}.weight": shape for name, shape in shapes.items()}


def add_settings(writer, kind, layers, context):
    writer.add_file_type(gguf.LlamaFileType.ALL_F32)
    writer.add_block_count(layers)
    writer.add_context_length(context)
    writer.add_embedding_length(WIDTH)
    writer.add_feed_forward_length(WIDTH)
    writer.add_layer_norm_rms_eps(1e-5)
    if kind == "recurrent":
        for key, value in {"conv_kernel": 4, "inner_size": 2 * WIDTH, "state_size": 16, "time_step_rank": 32}.items():
            writer.add_uint32(f"mamba.ssm.{key}", value)
        return
    writer.add_head_count(WIDTH // HEAD)
    writer.add_head_count_kv([0] + [1] * (layers - 1) if kind == "hybrid" else 1)
    if kind == "experts":
        writer.add_expert_count(4)
        writer.add_expert_used_count(2)
    if kind == "window":
        writer.add_sliding_window(WINDOW)
        writer.add_uint32("gemma3.attention.sliding_window_pattern", 2)
    if kind == "hybrid":
        writer.add_uint32("lfm2.shortconv.l_cache", 3)


def add_tokenizer(writer, more_tokens=()):
    hidden = [*range(33), *range(127, 161), 173]  # GPT-2's alphabet moves these bytes behind the others.
    tokens = [chr(256 + hidden.index(byte) if byte in hidden else byte) for byte in range(256)]
    tokens += ["<|endoftext|>", "<|begin|>", "~~", *more_tokens]
    writer.add_tokenizer_model("gpt2")
    writer.add_tokenizer_pre("gpt-2")
    writer.add_token_list(tokens)
    writer.add_token_types([gguf.TokenType.CONTROL if "<|" in token else gguf.TokenType.NORMAL for token in tokens])
    writer.add_token_merges(["~ ~"])
    writer.add_bos_token_id(BEGIN_TOKEN)
    writer.add_eos_token_id(END_TOKEN)
    return len(tokens)


def write_model(path, kind="dense", *, layers=2, context=2048, seed=1, tensors_per_part=0, more_tokens=(), edit=None):
    """Writes a float32 file, and returns its first part. `edit` may add to the gguf.GGUFWriter."""
    writer = gguf.GGUFWriter(Path(path), ARCHITECTURES[kind], split_max_tensors=tensors_per_part)
    add_settings(writer, kind, layers, context)
    shapes = dict.fromkeys(("token_embd.weight", "output.weight"), (add_tokenizer(writer, more_tokens), WIDTH))
    shapes["token_embd_norm.weight" if kind == "hybrid" else "output_norm.weight"] = (WIDTH,)
    for number in range(layers):
        shapes |= {f"blk.{number}.{name}": shape for name, shape in layer_shapes(kind, number).items()}
    generator = np.random.default_rng(seed)
    for name, shape in shapes.items():
        values = generator.normal(0, 1.5 / shape[-1] ** 0.5, shape) if len(shape) > 1 else np.ones(shape)
        writer.add_tensor(name, (-abs(values) if name.endswith("ssm_a") else values).astype(np.float32))
    if edit:
        edit(writer)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()
    return writer.format_shard_names(Path(path))[0]


class QuantizeSettings(ctypes.Structure):
    _fields_ = (("threads", ctypes.c_int32), ("file_type", ctypes.c_int32), ("rest", ctypes.c_uint64 * 32))


SILENCE = ctypes.CFUNCTYPE(None)(lambda: None)


def quantize(source: Path | str, target: Path | str, name: str = "Q4_K_M") -> Path:
    library = ctypes.CDLL(WITH_LLAMA["MUSTER_LLAMA_LIBRARY"] + "/libllama.so")
    library.llama_log_set(SILENCE, None)
    library.llama_model_quantize_default_params.restype = QuantizeSettings
    settings = library.llama_model_quantize_default_params()
    settings.threads, settings.file_type = 1, gguf.LlamaFileType["MOSTLY_" + name]
    assert library.llama_model_quantize(bytes(Path(source)), bytes(Path(target)), ctypes.byref(settings)) == 0
    return Path(target)
