"""With and without asynchronous scheduling, the answers are those of the native engine."""

import pytest
import tiny

from tests.vllm_engine.engines import STORY, Engine, Vllm, assert_same, generation, varied_generations

LAYERS, BLOCK = 2, 32


@pytest.fixture(scope="module", params=[True, False], ids=["asynchronous", "synchronous"], autouse=True)
def loaded(
    request: pytest.FixtureRequest, shared_vllm: Vllm, native: Engine, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """The cache holds little more than one input of full length."""
    model = tiny.save(tiny.model("llama", head_dim=32), tmp_path_factory.mktemp("llama"))
    shared_vllm.configure(is_asynchronous=request.param, num_gpu_blocks_override=19)
    shared_vllm.start(model)
    native.start(model)


def computed_tokens(vllm: Vllm) -> int:
    return sum(map(int, vllm.take_records("attention_rows"))) // LAYERS


def test_a_lease_that_mixes_all_kinds(vllm: Vllm, native: Engine) -> None:
    choices = [[STORY, ending] for ending in ("A", "B", "A storm came.", STORY * 2)]
    edges = [["", "x"], [STORY * 6, "cut"], {"kind": "rolling", "text": STORY * 6}, {"kind": "rolling", "text": ""}]
    assert_same(vllm, native, [*choices, *edges, *varied_generations(8, 12), generation(STORY * 6, 4)])


def test_preempted_texts_continue_unchanged(vllm: Vllm, native: Engine) -> None:
    vllm.take_records("preemptions")
    assert_same(vllm, native, [generation(f"{n}{STORY * 2}"[:183], 16, presence_penalty=1) for n in range(3)])
    assert vllm.take_records("preemptions")


def test_scoring_uses_the_prefix_cache(vllm: Vllm, native: Engine) -> None:
    request = ["Cached: " + STORY * 3, STORY]
    vllm.results([request])
    computed_tokens(vllm)
    assert_same(vllm, native, [request])
    assert len(STORY) <= computed_tokens(vllm) <= len(STORY) + BLOCK


def test_a_draft_is_checked_without_generating(vllm: Vllm, native: Engine) -> None:
    request = generation(tokens=200, top_p=0.9, frequency_penalty=0.3, suppressed_tokens=[tiny.END])
    draft = native.results([request])[0]["token_ids"]
    computed_tokens(vllm)
    (result,) = assert_same(vllm, native, [request | {"drafts": [draft]}])
    assert (result["draft"], result["tokens"]) == (0, 200)
    assert len(vllm.take_records("attention_rows")) == 2 * LAYERS  # A batch has 160 tokens.


def test_wrong_drafts_are_refuted_or_repaired(vllm: Vllm, native: Engine) -> None:
    request = generation(tokens=8)
    right = native.results([request])[0]["token_ids"]
    wrong = [*right[:5], right[5] ^ 1, *right[6:]]
    lenient = {"check": {"block": 1024, "base": 100, "per_token": 0, "refute": 1e7}}
    drafts = ([wrong, right], [wrong, [], [9999], right[:-1]])
    results = vllm.results([*(request | {"drafts": one} for one in drafts), request | lenient | {"drafts": [wrong]}])
    assert [(result["draft"], result["repairable"]) for result in results] == [(1, []), (-1, []), (-1, [0])]
    assert [result["token_ids"] for result in results] == [right] * 3


def test_segments_continue_from_the_cache_until_the_context_is_full(vllm: Vllm, native: Engine) -> None:
    request = generation((STORY * 5)[:491], 5000, fit_context=True, presence_penalty=1, suppressed_tokens=[tiny.END])
    prefix: list[int] = []
    for ending in ("segment", "segment", "context"):
        computed_tokens(vllm)
        (result,) = assert_same(vllm, native, [request | {"segment_tokens": 8, "prefix": prefix}])
        assert result["ending"] == ending
        assert not prefix or computed_tokens(vllm) <= BLOCK + 8
        prefix += result["token_ids"]
    assert prefix == native.results([request])[0]["token_ids"]


def test_samples_share_their_prompt(vllm: Vllm) -> None:
    computed_tokens(vllm)
    vllm.results([generation("Samples: " + STORY, 2, noise_seed=seed) for seed in range(4)])
    assert computed_tokens(vllm) <= len(STORY) + 4 * BLOCK


def test_a_withdrawn_text_stops(vllm: Vllm, native: Engine) -> None:
    vllm.score({7: [generation("Long", 500, suppressed_tokens=[tiny.END])], 8: [generation("Short", 2)]})
    assert vllm.answer()["id"] == 8
    vllm.send(type="withdraw", ids=[7])
    assert_same(vllm, native, [generation("Next", 2)])
    computed_tokens(vllm)
    vllm.results([["a", "b"]])
    assert computed_tokens(vllm) == 2
