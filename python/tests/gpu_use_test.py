"""What the engines do with a machine's cards and disk, on a CPU with stand-ins."""

import ctypes
import json
import os
import platform
import sys
import sysconfig
import warnings
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import tiny
import torch

from muster.engine import cli
from muster.engine.base.errors import EngineError
from muster.engine.base.options import Options
from muster.engine.model import cards, devices
from muster.engine.model.description import describe
from muster.vllm_engine import cli as vllm_cli
from muster.vllm_engine import compile_cache, environment, installation, memory_share, placement, preflight

GB = 10**9


class Nvml:
    """Card 1 is lost, and cards 2 and 3 are in exclusive mode. Only card 2 has a process."""

    def __getattr__(self, name: str) -> Any:
        return {
            "nvmlDeviceGetHandleByUUID": lambda uuid, card: card.__setitem__(0, int(uuid.removeprefix(b"GPU-"))),
            "nvmlDeviceGetMemoryInfo": lambda card, memory: 15 if card.value == 1 else memory.__setitem__(1, 20 * GB),
            "nvmlDeviceGetComputeMode": lambda card, mode: mode.__setitem__(0, 3 if card.value in (2, 3) else 0),
            "nvmlDeviceGetComputeRunningProcesses_v3": lambda card, *_: 7 if card.value == 2 else 0,
        }.get(name, lambda: 0)


@pytest.fixture
def five_cards(monkeypatch: pytest.MonkeyPatch) -> None:
    """Card 0 is a T4, and card 4 is older."""

    def properties(index: int) -> object:
        name, major, minor = {0: ("T4", 7, 5), 4: ("P100", 6, 0)}.get(index, ("A10", 8, 6))
        return SimpleNamespace(name=name, total_memory=24 * GB, major=major, minor=minor, uuid=index, is_integrated=0)

    monkeypatch.setattr(torch.cuda, "is_available", lambda: True)
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 5)
    monkeypatch.setattr(torch.cuda, "get_device_properties", properties)
    monkeypatch.setattr(torch.cuda, "get_arch_list", lambda: ["sm_75", "sm_90a", "sm_100", "compute_120"])


@pytest.mark.usefixtures("five_cards")
def test_listing_the_cards_opens_none(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(ctypes, "CDLL", lambda _: Nvml())
    monkeypatch.setattr(cards, "try_kernel", lambda _: pytest.fail("a card was opened"))
    assert cli.run(["cards"]) == 0
    assert [card["problem"] or card["free_bytes"] for card in json.loads(capsys.readouterr().out)["cards"]] == [
        19.5 * GB,
        "the driver has lost it",
        "another process has it in exclusive mode",
        19.5 * GB,
        "this build of PyTorch has no kernels for it (compute capability 6.0)",
    ]


@pytest.mark.usefixtures("five_cards")
def test_vllm_refuses_bfloat16_on_old_cards() -> None:
    preflight.require_dtype("float16", None, 2)
    with pytest.raises(EngineError, match="bfloat16 on a T4; use dtype=float16"):
        preflight.require_dtype("bfloat16", None, 2)


def test_vllm_refuses_gated_delta_layers_in_float32() -> None:
    hybrid = tiny.config("qwen3_next")
    preflight.require_dtype("float32", tiny.config("llama"), 1)
    preflight.require_dtype("float16", hybrid, 1)
    with pytest.raises(EngineError, match="gated delta layers in float32; use dtype=bfloat16"):
        preflight.require_dtype("float32", hybrid, 1)


def test_an_old_driver_is_told_from_a_broken_one(monkeypatch: pytest.MonkeyPatch) -> None:
    texts = ["CUDA initialization: The NVIDIA driver on your system is too old (found version 12040). Please", "Lost"]
    monkeypatch.setattr(torch.cuda, "is_available", lambda: warnings.warn(texts.pop(), stacklevel=1))
    monkeypatch.setattr(torch.version, "cuda", "13.0")
    assert cards.list_cards()["problem"] == "Lost"
    assert cards.list_cards()["problem"] == "the NVIDIA driver is too old for CUDA 13; install driver 580 or later"


@pytest.mark.usefixtures("five_cards")
def test_unified_memory_is_the_available_ram_less_a_margin(monkeypatch: pytest.MonkeyPatch) -> None:
    spark = SimpleNamespace(name="GB10", total_memory=120 * GB, major=12, minor=1, uuid=0, is_integrated=1)
    monkeypatch.setattr(torch.cuda, "get_device_properties", lambda _: spark)
    monkeypatch.setattr(torch.cuda, "mem_get_info", lambda _: (2 * GB, 120 * GB))  # A download filled the page cache.
    monkeypatch.setattr(ctypes, "CDLL", lambda _: Nvml())
    monkeypatch.setattr(cards, "try_kernel", lambda _: None)
    monkeypatch.setattr(cards, "free_memory", lambda: 112 * GB)
    monkeypatch.setattr(platform, "release", lambda: "6.11.0-nvidia")
    assert [cards.list_cards(opens)["cards"][0]["free_bytes"] for opens in (True, False)] == [100 * GB, 99.5 * GB]
    assert devices.cache_bytes([torch.device("cuda", 0)]) == 70 * GB
    assert placement.for_cards(None, GB, cards.list_cards())[1].claim(112 * GB) == 98.5 * GB
    monkeypatch.setattr(platform, "release", lambda: "6.6.87-microsoft-standard-WSL2")
    assert cards.list_cards()["cards"][0]["free_bytes"] == 2 * GB


def test_gpu_memory_utilization_bounds_what_vllm_claims(monkeypatch: pytest.MonkeyPatch) -> None:
    def claim(share: str) -> int:
        card = {"name": "A100", "total_bytes": 80 * GB, "free_bytes": 60 * GB, "problem": ""}
        monkeypatch.setattr(cards, "list_cards", lambda opens: {"problem": "", "cards": [card]})
        monkeypatch.setenv("MUSTER_GPU_MEMORY_UTILIZATION", share)
        return placement.for_cards(None, GB, memory_share.list_cards(opens=False))[1].claim(60 * GB)

    assert [claim(share) for share in ("0.5", "0.9", "")] == [38.5 * GB, 58.5 * GB, 58.5 * GB]
    with pytest.raises(EngineError, match="at most 1"):
        claim("50")


def test_vllms_check_names_what_to_install(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def check() -> tuple[int, str, str]:
        return cli.run(["check"], vllm_cli._dispatch), *capsys.readouterr()

    packages = {"flashinfer-python": "0.7.6"}
    monkeypatch.setattr(os, "environ", {"PATH": str(tmp_path), "MUSTER_LIST_DEPENDENCIES": "1"})
    monkeypatch.setattr(environment, "prepare", lambda: None)
    monkeypatch.setattr(vllm_cli, "_unmet", list)
    monkeypatch.setattr(sysconfig, "get_path", lambda *_: str(tmp_path))
    monkeypatch.setattr(installation, "_version", lambda name: packages.get(name, ""))
    code, conflict, messages = check()
    assert code == 78 and conflict.startswith("it needs a C compiler and Python's headers; ")
    assert "depends on" not in messages  # A cached failure would outlast the installation.
    (tmp_path / "clang").touch(0o755)
    assert check()[1].startswith("it needs Python's headers; ")
    (tmp_path / "Python.h").touch()
    for version in ("", "0.7.5", "0.7.6"):
        packages["flashinfer-cubin"] = version
        code, conflict, messages = check()
        assert (code, conflict, "vllm download-kernels" in messages) == (0, "", version != "0.7.6")


def test_modelopt_weights_are_described_but_left_to_vllm(llama: Path) -> None:
    tiny.edit_json(llama / "config.json", quantization_config={"quant_method": "modelopt", "quant_algo": "NVFP4"})
    assert describe(Options(llama)).is_quantized
    with pytest.raises(EngineError, match="need the vLLM engine"):
        tiny.load(llama)


def test_loading_turns_off_cudnn_attention(llama: Path) -> None:
    torch.backends.cuda.enable_cudnn_sdp(True)
    tiny.load(llama)
    assert not torch.backends.cuda.cudnn_sdp_enabled()


def test_a_model_is_spread_over_the_cards_that_were_asked_for() -> None:
    free = [20 * GB, 10 * GB, 22 * GB]
    assert list(devices.gpu_placement(GB, free, count=2)["max_memory"]) == [0, 2]
    assert devices.gpu_placement(GB, free[:1], count=2) == {"device_map": {"": 0}}


def test_vllm_finds_the_programs_of_its_environment(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "environ", {"PATH": "/elsewhere"})
    monkeypatch.setattr(environment.environment, "prepare", lambda: None)
    environment.prepare()
    environment.prepare()
    assert os.environ["PATH"] == f"{Path(sys.executable).parent}:/elsewhere"


def test_compiled_kernels_are_kept_for_the_latest_models(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(os, "environ", {"MUSTER_ENGINE_CACHE": str(tmp_path)})
    (download := tmp_path / ("0" * 32)).mkdir()
    os.utime(download, (0, 0))
    folders = []
    for step in range(10):
        compile_cache.use_for(Path(f"checkpoint-{step}"))
        folders.append(Path(os.environ["VLLM_CACHE_ROOT"]).parent)
        os.utime(folders[-1], (step, step))
    assert set(tmp_path.iterdir()) == {download, *folders[2:]}


def test_compiled_kernels_stay_in_the_folder_that_the_user_gave_vllm(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(os, "environ", {"VLLM_CACHE_ROOT": str(tmp_path)})
    for model in ("first", "second"):
        compile_cache.use_for(Path(model))
        assert Path(os.environ["VLLM_CACHE_ROOT"]).parents[1] == tmp_path / "muster"
