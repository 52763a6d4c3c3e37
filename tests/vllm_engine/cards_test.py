"""Several cards, for which processes on a CPU stand in."""

import ipaddress
from pathlib import Path
from types import SimpleNamespace

import psutil
import pytest
import tiny

from muster.engine.base.errors import EngineError
from muster.engine.base.options import Options
from muster.engine.model.cards import Card, Cards
from muster.engine.model.description import describe
from muster.engine.scoring.sequences import Sequence
from muster.vllm_engine import preflight, reference
from muster.vllm_engine.placement import for_cards
from tests.support.descendants import processes_with
from tests.support.waiting import eventually
from tests.vllm_engine.engines import STORY, Engine, Vllm, assert_same, generation, varied_generations

GB = 10**9


def cards(*free_gb: int, problem: str = "") -> Cards:
    found = [Card(name="A100", total_bytes=80 * GB, free_bytes=free * GB, problem=problem) for free in free_gb]
    return Cards(runtime="", problem="", cards=found)


@pytest.mark.parametrize(
    ("heads", "kv_heads", "count", "split"),
    [(64, 8, 1, (1, 1)), (64, 8, 3, (1, 3)), (64, 4, 8, (8, 1)), (28, 4, 8, (4, 2)), (40, 10, 4, (2, 2))],
)
def test_all_cards_are_used(heads: int, kv_heads: int, count: int, split: tuple[int, int]) -> None:
    found, _ = for_cards(
        SimpleNamespace(num_attention_heads=heads, num_key_value_heads=kv_heads), GB, cards(*[80] * count)
    )
    assert (found["tensor_parallel_size"], found["pipeline_parallel_size"]) == split


def test_only_free_memory_counts() -> None:
    assert for_cards(None, 16 * GB, cards(20))[1].claim(20 * GB) == 18.5 * GB
    with pytest.raises(EngineError, match=r"needs 40.0 GB .* room for 33.6 GB"):
        for_cards(None, 40 * GB, cards(80, 20))
    with pytest.raises(EngineError, match="A100: its memory is full"):
        for_cards(None, GB, cards(0, problem="its memory is full"))


def test_the_cache_holds_no_more_than_a_full_batch(vllm: Vllm, llama: Path) -> None:
    vllm.configure(max_num_seqs=4)
    vllm.start(llama)
    assert vllm.ready["room_tokens"] == 0
    assert vllm.take_records("cache_blocks")[-1] == str((4 + 1) * 17)  # 513 tokens take 17 blocks.
    assert vllm.ready["max_texts"] == 4 and 4 * 513 < vllm.ready["cache_tokens"] <= (4 + 1) * 17 * 32


def test_the_cache_takes_what_is_free_after_the_cards_are_connected(vllm: Vllm, llama: Path) -> None:
    block_bytes = 32 << 10
    (vllm.controls / "card").write_text(str([11 * GB, 3 * GB // 2 + 40 * block_bytes]))
    vllm.configure(kv_cache_memory_bytes=None, max_num_seqs=4)
    vllm.start(llama)
    assert vllm.take_records("cache_blocks")[-1] == "40"


def test_the_batch_is_estimated_from_the_recurrent_states(vllm: Vllm, tmp_path: Path) -> None:
    """These layers have no stand-in kernels, so a full card ends the load after that."""
    tiny.save(tiny.model("qwen3_next", head_dim=32), tmp_path)
    state_bytes = 4 * (4 * 8 * 8 + 3 * (2 + 2 + 4) * 8)  # A matrix per head, and 3 inputs of the convolution.
    free_bytes = 3 * GB // 2 + (1 << 20) + 100 * 2 * state_bytes
    (vllm.controls / "card").write_text(str([free_bytes, 0]))
    vllm.configure(max_num_batched_tokens=256)
    answer = vllm.load(tmp_path)
    assert vllm.take_records("max_texts")[-2:] == ["256", "100"], answer


def test_too_few_recurrent_blocks_lead_to_a_smaller_batch(vllm: Vllm, native: Engine, llama: Path) -> None:
    (vllm.controls / "recurrent").touch()
    vllm.configure(num_gpu_blocks_override=20, enable_prefix_caching=False)
    vllm.start(llama)
    native.start(llama)
    assert vllm.ready["max_texts"] == 15
    assert_same(vllm, native, [generation(tokens=4)])


def test_checks_start_first_and_texts_in_order_of_arrival(vllm: Vllm, llama: Path) -> None:
    vllm.configure(max_num_seqs=2)
    vllm.start(llama)
    short = generation("Short", 3, suppressed_tokens=[tiny.END])
    check = short | {"drafts": [vllm.results([short])[0]["token_ids"]]}
    checked = vllm.answers([check])[0]
    assert (checked["running_texts"], checked["generated_tokens"]) == (0, 3)
    long = short | {"max_gen_toks": 500}
    vllm.score({0: [long], 1: [long], 2: [short]})
    while vllm.receive()["running_texts"] < 2:
        pass
    for item, request in enumerate([short, short, check], 3):
        vllm.score({item: [request]})
    vllm.send(type="withdraw", ids=[3, 1])
    assert [vllm.answer()["id"] for _ in range(3)] == [5, 2, 4]
    vllm.send(type="withdraw", ids=[0])


def test_a_child_computes_the_reference(llama: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    options, text = Options(llama), Sequence(tuple(range(4, 60)), tuple(range(5, 61)))
    model = describe(options)
    expected = preflight.run(options, model, "cpu", text)
    monkeypatch.setattr(reference, "plain_pass", None)
    found = preflight.run_in_child(options, model, "cpu", text)
    assert found and expected and found.tolerance == expected.tolerance
    assert next(iter(found.scores.values())) == pytest.approx(expected.scores[text], abs=1e-4)


def assert_private(vllm: Vllm) -> None:
    engine = psutil.Process(vllm.process.pid)
    sockets = [one for process in (engine, *engine.children(recursive=True)) for one in process.net_connections()]
    assert sockets  # PyTorch's process groups always listen.
    assert [one for one in sockets if not ipaddress.ip_address(one.laddr.ip).is_loopback] == []
    assert vllm.take_records("other_hosts") == []
    assert set(vllm.take_records("usage_statistics")) == {"False"}


def test_one_card_stays_on_loopback(vllm: Vllm, llama: Path) -> None:
    vllm.start(llama)
    assert_private(vllm)


@pytest.mark.parametrize("split", ["tensor_parallel_size", "pipeline_parallel_size"])
def test_two_cards(native: Engine, llama: Path, tmp_path: Path, split: str) -> None:
    native.start(llama)
    draft = native.results([generation()])[0]["token_ids"]
    with Vllm(tmp_path) as vllm:
        vllm.configure(distributed_executor_backend="mp", **{split: 2})
        vllm.start(llama)
        drafts = generation(drafts=[draft[::-1], draft])
        refuted_early = generation(tokens=400, drafts=[[9] * 400], until=[native.results([generation()])[0]["text"]])
        vllm.take_records("steps_in_flight")
        assert_same(vllm, native, [[STORY * 2, STORY], drafts, refuted_early, *varied_generations(4, 8)])
        in_flight = vllm.take_records("steps_in_flight")
        assert in_flight.count("0") < len(in_flight) / 2  # Most steps are planned while the cards compute.
        vllm.score({n: [generation("Short", n, suppressed_tokens=[tiny.END])] for n in (1, 2, 3, 400)})
        assert vllm.answer()["type"] == "scores"
        vllm.send(type="withdraw", ids=[2, 3, 400])  # Some of their results are in flight.
        vllm.score({0: [["a", "b"]]})
        while (answer := vllm.answer())["id"] != 0:
            pass
        assert answer["type"] == "scores"
        assert_private(vllm)
        assert len(processes_with(f"MUSTER_TEST_CONTROLS={tmp_path}")) >= 3
    eventually(lambda: not processes_with(f"MUSTER_TEST_CONTROLS={tmp_path}"), "vLLM's workers end with the engine")
