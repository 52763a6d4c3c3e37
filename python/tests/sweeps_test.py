"""muster.sweep, with the real programs."""

import os

import pytest

import muster
from tests.support.programs import MODELS, NEOX

QUESTIONS = [{"question": f"{n} + 1?", "choices": [str(n + 1), "no"], "answer": str(n + 1)} for n in range(10, 13)]
OPTIONS = {"questions": QUESTIONS, "gold_format": "text", "redundancy": 1, "quiet": True}


def test_a_sweep_ranks_the_runs_that_single_calls_give(loopback):
    loopback.start_pool([[]])
    prompts = [None, "Q: {question}\nA:"]
    ranking = muster.sweep(NEOX, vary={"prompt": prompts, "num_fewshot": range(2)}, **OPTIONS)
    assert [tuple(run["variant"].values()) for run in ranking.runs] == [
        (prompt or "", shots) for prompt in prompts for shots in "01"
    ]
    last = muster.run(NEOX, prompt=prompts[1], num_fewshot=[0, 1], **OPTIONS)
    assert any("--vary num_fewshot" in warning for warning in last.warnings)
    rows = {row["job"]: row for row in ranking.rows}
    base, row = rows[ranking.runs[0]["job"]], rows[last.job_id]
    assert base["is_baseline"]
    assert row["variant"] == {"num_fewshot": 1, "prompt": prompts[1]}
    assert row["score"] == last["questions"]["acc_norm"].value
    assert row["difference"] == row["score"] - base["score"]
    assert r"Q: {question}\nA:" in str(ranking)


def test_any_list_of_models_and_any_name_gives_rows(loopback):
    loopback.start_pool([[]])
    models = [NEOX, os.path.join(MODELS, "pythia-14m")]
    ranking = muster.run(models, "tinyMMLU", name="both", limit=2, **OPTIONS)
    assert [(row["task"], row["model"]) for row in ranking.rows] == [
        (task, model) for task in ("tinyMMLU", "questions") for model in models
    ]
    assert ranking.means[1]["difference"] == pytest.approx(sum(row["difference"] for row in ranking.rows[1::2]) / 2)
    assert ranking.verdict.startswith("pythia-14m shows no clear difference from ")
    again = muster.Job("both", quiet=True).wait()
    assert (again.rows, again.verdict) == (ranking.rows, ranking.verdict)
    assert muster.compare(*models).verdict == ranking.verdict
    assert {row["task"] for row in muster.Job("both/pythia-14m", quiet=True).wait().rows} == {"tinyMMLU", "questions"}


def test_a_sweep_and_a_comparison_have_the_divergence(loopback):
    loopback.start_pool([[]])
    options = {"limit": 3, "redundancy": 1, "quiet": True}
    ranking = muster.sweep([NEOX, os.path.join(MODELS, "pythia-14m")], "kl_divergence", **options)
    base, row = ranking.rows
    assert base["kl"] is None
    assert row["kl"] > 0
    assert row["kl_is_lower_bound"]
    assert "Same top token" in str(ranking)
    assert muster.compare(base["job"], row["job"])["kl_divergence"].kl == row["kl"]
    with pytest.raises(muster.UsageError, match="nothing to rank"):
        muster.sweep(NEOX, "kl_divergence", **options)


@pytest.mark.parametrize("vary", [{}, {"prompt": "{question}"}, {"prompt": []}, {"limit": [1, 2]}])
def test_vary_must_list_the_values_of_a_known_setting(loopback, vary):
    loopback.start_pool([])
    with pytest.raises(muster.UsageError, match="vary"):
        muster.sweep(NEOX, vary=vary, **OPTIONS)
