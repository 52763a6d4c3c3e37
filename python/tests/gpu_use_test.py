"""What the engines do with a machine's cards and disk, on a CPU with stand-ins."""

import ctypes
import json
import os
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import tiny
import torch

from muster.engine import cli
from muster.engine.base.errors import EngineError
from muster.engine.model import cards, devices
from muster.vllm_engine import compile_cache, environment, preflight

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
        return SimpleNamespace(name=name, total_memory=24 * GB, major=major, minor=minor, uuid=index)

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
    preflight.require_dtype("float16", 2)
    with pytest.raises(EngineError, match="bfloat16 on a T4; use dtype=float16"):
        preflight.require_dtype("bfloat16", 2)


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
