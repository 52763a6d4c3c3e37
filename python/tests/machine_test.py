"""Cores, GPUs and the process's environment."""

import os

import pytest
import tiny
import torch

from muster.engine import cores, environment
from muster.engine.base.errors import Code, EngineError
from muster.engine.base.requests import Generate, Loglikelihood
from muster.engine.environment import wait_policy
from muster.engine.model import devices

GB = 10**9
needs_gpu = pytest.mark.skipif(not torch.cuda.is_available(), reason="needs a GPU")
REQUESTS = [Loglikelihood("One, two, three, four, five, six, seven,", choice) for choice in (" eight", " nine")]


def write_files(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)


@pytest.mark.parametrize(
    ("cgroups", "files", "expected"),
    [
        ("0::/a/b\n", {"a/b/cpu.max": "max 100000\n"}, 16),
        ("0::/a/b\n", {"a/b/cpu.max": "800000 100000\n", "a/cpu.max": "250000 100000\n"}, 3),
        ("0::/hidden\n", {"cpu.max": "5000 100000\n"}, 1),
        ("4:cpu,cpuacct:/a\n", {"cpu/a/cpu.cfs_quota_us": "200000\n", "cpu/a/cpu.cfs_period_us": "100000\n"}, 2),
        ("4:cpu:/\n", {"cpu/cpu.cfs_quota_us": "-1\n", "cpu/cpu.cfs_period_us": "100000\n"}, 16),
    ],
)
def test_cgroup_quota(cgroups, files, expected, tmp_path):
    write_files(tmp_path, files)
    assert cores.cores_within(16, cgroups, tmp_path) == expected


@pytest.mark.parametrize(("other", "threads"), [(range(8, 16), 8), (range(4, 12), 6), (range(64), 4)])
def test_only_cores_in_both_cpusets_are_shared(other, threads, tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda pid: other if pid else range(8))
    write_files(tmp_path, {"9000001/comm": "muster-scoring\n"})
    assert cores.CoreShare(0, tmp_path).threads() == threads


def test_cores_are_shared_among_engines_at_work(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: range(12))
    names = {os.getpid(): "scoring", 9000001: "scoring", 9000002: "scoring", 9000003: "engine"}
    write_files(tmp_path, {f"{pid}/comm": f"muster-{name}\n" for pid, name in names.items()})
    assert cores.CoreShare(0, tmp_path).threads() == 4
    assert cores.CoreShare(7, tmp_path).threads() == 7


def test_no_network_and_no_token(monkeypatch):
    import huggingface_hub

    monkeypatch.setenv("HF_TOKEN", "not-a-real-token")
    environment.prepare()
    assert "HF_TOKEN" not in os.environ
    assert huggingface_hub.is_offline_mode()


def test_placement():
    assert devices.gpu_placement(10 * GB, [16 * GB, 24 * GB]) == {"device_map": {"": 1}}
    spread = devices.gpu_placement(30 * GB, [16 * GB, 24 * GB])
    assert (spread["device_map"], list(spread["max_memory"])) == ("sequential", [0, 1])
    with pytest.raises(EngineError, match=r"need 40\.0 GB, the GPUs have room for 33\.6 GB"):
        devices.gpu_placement(40 * GB, [16 * GB, 24 * GB])


def test_model_too_large_for_the_gpu(llama, monkeypatch, capsys):
    monkeypatch.setattr(devices, "free_gpu_bytes", lambda: [1000])
    with pytest.raises(EngineError, match="the GPUs have room for") as refusal:
        tiny.load(llama, device="cuda")
    assert refusal.value.code is Code.FAILED
    assert tiny.load(llama, device="auto").device == "cpu"
    assert "computing on the CPU: the weights need" in capsys.readouterr().err


@needs_gpu
def test_gpu_equals_cpu(llama):
    engine = tiny.load(llama, device="cuda")
    assert (engine.device, engine.scorer.packs) == ("cuda", True)
    tiny.assert_equals_plain(engine, tiny.model("llama"), REQUESTS)
    request = [Generate("One", (), 8)]
    assert tiny.results(engine, request) == tiny.results(tiny.load(llama), request)


@needs_gpu
@pytest.mark.parametrize("dtype", ["bfloat16", "float16"])
def test_gpu_in_16_bits(llama, dtype):
    scores = tiny.results(tiny.load(llama, device="cuda", dtype=dtype), REQUESTS)
    for score, exact in zip(scores, tiny.results(tiny.load(llama), REQUESTS), strict=True):
        assert score.loglikelihood == pytest.approx(exact.loglikelihood, abs=0.1 * (1 + exact.tokens))


@pytest.mark.skipif(torch.cuda.device_count() < 2, reason="needs two GPUs")
def test_model_spread_over_two_gpus(llama, monkeypatch):
    device_map = {"model.embed_tokens": 0, "model.rotary_emb": 0, "model.layers.0": 0}
    device_map |= {"model.layers.1": 1, "model.norm": 1, "lm_head": 1}
    monkeypatch.setattr(devices, "gpu_placement", lambda *_: {"device_map": device_map})
    engine = tiny.load(llama, device="cuda")
    tiny.set_pass_size(engine, 16)
    tiny.assert_equals_plain(engine, tiny.model("llama"), REQUESTS)


def test_threads_spin_only_if_nothing_else_runs():
    texts = ("0.5 0.4 0.3 1/211 77", "0.5 0.4 0.3 11/211 77", "")
    assert ["GOMP_SPINCOUNT" in wait_policy(text) for text in texts] == [True, False, False]
