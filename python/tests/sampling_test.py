"""The batched choice of tokens equals the plain rule."""

import math
import random
from dataclasses import replace

import pytest
import torch

from muster.engine.base.requests import Decoding
from muster.engine.generation import sampling
from muster.engine.generation.choice import Choice
from muster.engine.generation.sampling import UNDECIDED, History, choose, matches_reference
from tests.support.step_meter import Meter, as_on_gpu


def random_decoding(source: random.Random) -> Decoding:
    return Decoding(
        temperature=source.choice([0, 0.01, 0.6, 1, 3]),
        top_k=source.choice([0, 0, 1, 5, 1000]),
        top_p=source.choice([1, 1, 0.95, 0.3, 0]),
        min_p=source.choice([0, 0, 0.05, 1]),
        repetition_penalty=source.choice([1, 1, 0.8, 1.3]),
        presence_penalty=source.choice([0, 0, 1.5]),
        frequency_penalty=source.choice([0, 0, -0.3, 0.7]),
        suppressed_tokens=source.choice([(), (0, 5, 999), tuple(range(57))]),
    )


@pytest.mark.parametrize(("dtype", "group"), [(torch.float32, 64), (torch.float32, 7), (torch.bfloat16, 2)])
def test_rows_with_different_settings(dtype: torch.dtype, group: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sampling, "_CPU_BLOCK", 4 * 60)
    monkeypatch.setattr(sampling, "_GROUP", group)
    source = random.Random(1)
    settings = [random_decoding(source) for _ in range(150)] * 6
    logits = (2 * torch.randn(len(settings), 60, generator=torch.manual_seed(1))).round(decimals=1).to(dtype)
    steps, expected, before = [], [], logits.clone()
    for setting, row in zip(settings, logits, strict=True):
        decoding = replace(setting, noise_seed=source.getrandbits(63))
        prompt, generated = source.choices(range(70), k=20), source.choices(range(60), k=source.randrange(40))
        history = History(decoding, prompt, generated[:9])
        for token in generated[9:]:
            history.append(token)
        steps.append(history.step())
        expected.append(Choice(decoding, row.double().numpy(), len(generated), prompt + generated, generated).best())
        history.append(expected[-1])
    assert choose(steps, logits).tolist() == expected
    with as_on_gpu():
        assert choose(steps, logits).tolist() == expected
    assert torch.equal(logits, before)
    logits[:150], logits[150:300, 58] = math.nan, math.inf
    assert choose(steps, logits).tolist()[300:] == expected[300:]


@pytest.mark.parametrize(("rival", "expected"), [(2.9, 0), (3.1, 1)])
def test_the_order_of_penalties(rival: float, expected: int) -> None:
    """Token 0 scores 10 / 2 - 1 - 2 x 0.5. Token 1 is only in the prompt."""
    step = History(Decoding(repetition_penalty=2, presence_penalty=1, frequency_penalty=0.5), [0, 1], [0, 0]).step()
    assert choose([step], torch.tensor([[10, 2 * rival]])).tolist() == [expected]


def test_the_self_check_finds_wrong_noise(monkeypatch: pytest.MonkeyPatch) -> None:
    logits = torch.randn(4, 500, generator=torch.manual_seed(2))
    assert matches_reference(logits)
    monkeypatch.setattr(sampling, "GOLDEN_GAMMA", 12345)
    assert not matches_reference(logits)


@pytest.mark.parametrize("dtype", [torch.float32, torch.bfloat16])
def test_top_k_without_waiting_equals_the_plain_rule(dtype: torch.dtype, monkeypatch: pytest.MonkeyPatch) -> None:
    """Coarse logits tie at the border, in some rows beyond the candidates."""
    monkeypatch.setattr(sampling, "_SPARE_CANDIDATES", 6)
    source, generator = random.Random(3), torch.manual_seed(3)
    settings = [replace(random_decoding(source), top_k=source.choice([1, 3, 20, 148, 299])) for _ in range(150)] * 8
    steps = [
        History(replace(one, noise_seed=source.getrandbits(63)), [1, 2], source.choices(range(300), k=9))
        for one in settings
    ]
    scales = torch.tensor([source.choice([0.1, 0.5, 3, 50]) for _ in steps])[:, None]
    logits = ((scales * torch.randn(len(steps), 300, generator=generator)).round() / 4).to(dtype)
    with as_on_gpu(), Meter() as meter:
        chosen = choose(steps, logits)
    assert meter.cost.waits == 0
    undecided = 0
    for step, row, token in zip(steps, logits, chosen.tolist(), strict=True):
        reference = step.reference(row)
        if token == UNDECIDED:
            undecided += 1
            assert (reference._scores >= reference._border(0)[0]).sum() >= 2 * step.decoding.top_k + 6
        else:
            assert token == reference.best()
    assert 20 < undecided < len(steps) / 4


def test_the_self_check_covers_the_choice_without_waiting(monkeypatch: pytest.MonkeyPatch) -> None:
    logits, topk = torch.randn(4, 500, generator=torch.manual_seed(2)), torch.Tensor.topk
    with as_on_gpu():
        assert matches_reference(logits)
        monkeypatch.setattr(torch.Tensor, "topk", lambda rows, k, **how: topk(-rows if k > 99 else rows, k, **how))
        assert not matches_reference(logits)
