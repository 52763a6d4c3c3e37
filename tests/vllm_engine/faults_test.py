"""Each fault gives one line with the code "failed", after which a worker tries its next engine."""

import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
import tiny

from tests.support.programs import ROOT
from tests.vllm_engine.engines import PYTHON, STORY, Engine, Vllm, generation


def assert_failed(answer: dict[str, Any], words: str) -> None:
    assert (answer["type"], answer.get("code")) == ("failed", "failed"), answer
    assert words in answer["message"]


def test_another_version(tmp_path: Path) -> None:
    (tmp_path / "vllm-0.37.1.dist-info").mkdir()
    (tmp_path / "vllm-0.37.1.dist-info/METADATA").write_text("Name: vllm\nVersion: 0.37.1\n")
    program = ["env", f"PYTHONPATH={tmp_path}:{ROOT}/python", str(PYTHON), "-m", "muster.vllm_engine"]
    line = "it does not work with vllm 0.37.1; run: pip install 'vllm>=0.36,<0.37'"
    check = subprocess.run([*program, "check"], capture_output=True, text=True, check=False)
    assert (check.returncode, check.stdout) == (78, line + "\n")
    with Engine(program) as engine:
        assert_failed(engine.load(tmp_path), line)


def test_an_absent_vllm_is_no_conflict() -> None:
    for python, code in ((str(PYTHON), 0), (sys.executable, 78)):
        check = subprocess.run([python, "-m", "muster.vllm_engine", "check"], capture_output=True, check=False)
        assert (check.returncode, check.stdout.strip()) == (code, b"")


def test_a_missing_compiler_is_reported_before_the_load(tmp_path: Path) -> None:
    with Engine(["env", f"CC={tmp_path}/cc", PYTHON, "-m", "muster.vllm_engine"]) as engine:
        assert_failed(engine.load(tmp_path), "it needs the C compiler that CC names")


def test_experts_on_a_b200_need_the_downloaded_kernels(vllm: Vllm, tmp_path: Path) -> None:
    (vllm.controls / "b200").touch()
    answer = vllm.load(tiny.save(tiny.model("qwen3_next", head_dim=32), tmp_path))
    assert_failed(answer, "cannot run experts on this GPU: run: vllm download-kernels")


def test_the_real_program_without_a_gpu(llama: Path) -> None:
    with Engine(["env", "CUDA_VISIBLE_DEVICES=", PYTHON, "-m", "muster.vllm_engine"]) as engine:
        assert_failed(engine.load(llama, device="cuda"), "no GPU")


def test_options_and_models_that_vllm_lacks(vllm: Vllm, llama: Path, tmp_path: Path) -> None:
    assert_failed(vllm.load(llama, peft=str(tmp_path)), "is not used with peft")
    assert_failed(vllm.load(llama, gguf_file="model.gguf"), "is not used with gguf_file")
    assert_failed(vllm.load(llama, device="cuda"), "was built for the device cpu")
    assert_failed(vllm.load(tiny.save(tiny.model("rwkv"), tmp_path / "rwkv")), "lacks the architecture RwkvForCausalLM")
    assert_failed(vllm.load(llama, max_length=513), "max_length up to 512")
    rope = {"rope_type": "longrope", "short_factor": [1.0] * 16, "long_factor": [2.0] * 16, "factor": 4.0}
    tiny.edit_json(llama / "config.json", rope_parameters=rope | {"original_max_position_embeddings": 128})
    assert_failed(vllm.load(llama), "max_length below 128")
    tiny.edit_json(llama / "config.json", model_type="of_next_year")
    assert_failed(vllm.load(llama), "does not know model_type")


def test_files_that_vllm_would_misread(vllm: Vllm, llama: Path) -> None:
    tiny.edit_json(llama / "config.json", mlp_bias=True)
    assert_failed(vllm.load(llama), "the checkpoint has no tensor")
    shutil.copy(llama / "model.safetensors", llama / "older.safetensors")
    assert_failed(vllm.load(llama), "would also read older.safetensors")


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("wrong_prefill", "the self-check failed: vLLM's scores differ from transformers'"),
        ("wrong_decoding", "the self-check failed: the log-probabilities of generated tokens differ"),
        ("out_of_memory", "vLLM cannot load the model: out of memory"),
    ],
)
def test_a_fault_at_load(vllm: Vllm, llama: Path, fault: str, words: str) -> None:
    (vllm.controls / fault).touch()
    assert_failed(vllm.load(llama), words)


def test_a_fault_beyond_a_long_window(vllm: Vllm, tmp_path: Path) -> None:
    tiny.save(tiny.model("mistral", head_dim=32, sliding_window=400), tmp_path)
    vllm.start(tmp_path)
    (vllm.controls / "no_window").touch()
    assert_failed(vllm.load(tmp_path), "vLLM's scores differ from transformers'")


def test_running_out_of_memory(vllm: Vllm, llama: Path) -> None:
    vllm.configure(kv_cache_memory_bytes=256 << 10)
    assert_failed(vllm.load(llama), "out of memory: vLLM has room for 223 of the model's 512 positions")
    vllm.configure(kv_cache_memory_bytes=384 << 10)
    vllm.start(llama)
    too_long, short = vllm.answers([generation(STORY * 4), generation()])
    assert_failed(too_long, f"max_length={vllm.ready['room_tokens']}")
    assert too_long["cause"] == "cache too small" and short["type"] == "scores"
    room = vllm.ready["room_tokens"]
    (cut,) = vllm.answers([generation("a", room + 8, suppressed_tokens=[tiny.tokenizer().eos_token_id])])
    assert cut["results"][0]["ending"] == "room" and room - 2 < cut["results"][0]["tokens"] <= room
    (vllm.controls / "out_of_memory").touch()
    for _ in range(2):
        for answer in vllm.answers([generation(), ["a", "b"]]):
            assert_failed(answer, "vLLM stopped: out of memory")
            assert answer["cause"] == "gpu fault"
        (vllm.controls / "out_of_memory").unlink(missing_ok=True)
