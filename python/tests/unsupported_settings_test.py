"""Every route refuses the same generation settings, with the same message."""

import json
import os

import pytest
import tiny

from lm_eval_muster.errors import MusterError
from lm_eval_muster.generation import pool_settings
from muster.option_tables import FOREIGN_SETTINGS, UNSUPPORTED_SETTING

os.environ.setdefault("MUSTER_BIN", str(tiny.ROOT / "build/release/bin"))
os.environ.setdefault("MUSTER_MODELS", str(tiny.MODELS))

from tests.support.processes import Pool

SAMPLES = {"do_sample": True, "temperature": 1}


@pytest.fixture(scope="module")
def pool():
    pool = Pool()
    try:
        pool.start_pool([], coordinator=False)
        yield pool
    finally:
        pool.close()


@pytest.fixture
def sums(tmp_path):
    (tmp_path / "sums.csv").write_text("question,target\n1+1?,2\n")
    return str(tmp_path / "sums.csv")


def refusal_of_plugin(settings):
    try:
        pool_settings(settings, "quiz")
    except MusterError as error:
        return str(error)
    return ""


def test_every_route_has_the_same_message(pool, child, sums):
    settings, message = {"num_beams": 4}, UNSUPPORTED_SETTING.format("num_beams")
    for tasks in (["gsm8k"], [sums], [sums, "--apply_chat_template"], ["aime25"], ["aime25", "--score_locally"]):
        done = pool.muster("run", "--llm_name", "lab/m", "--gen_kwargs", json.dumps(settings), "--tasks", *tasks)
        assert done.returncode == 78 and message in done.stderr, tasks
    request = {"kind": "generate_until", "context": "Q", "max_tokens": 1} | settings
    item = json.dumps({"task": "quiz", "doc_id": 0, "requests": [request]})
    assert message in pool.muster("ask", "--llm_name", "lab/m", typed=item).stderr
    assert message in child.step("resolve", tasks=["aime25"], gen_kwargs=settings)["error"]["message"]
    assert message in refusal_of_plugin(settings)


@pytest.mark.parametrize(
    ("settings", "is_refused"),
    [
        *((SAMPLES | {name: 2}, True) for name in FOREIGN_SETTINGS),
        (SAMPLES | {name: (neutral or [None])[-1] for name, neutral in FOREIGN_SETTINGS.items()}, False),
        ({"typical_p": 0.5, "bad_words_ids": [], "token_healing": False}, False),
        ({"bad_words_ids": [[1]]}, True),
        ({"forced_bos_token_id": 0}, True),
        ({"token_healing": True}, True),
        ({"dola_layers": "high"}, True),
    ],
)
def test_the_program_and_the_plugin_refuse_the_same_values(settings, is_refused, pool, sums):
    done = pool.muster("requests", sums, "--gen_kwargs", json.dumps(settings))
    assert (done.returncode, bool(refusal_of_plugin(settings))) == (78 if is_refused else 0, is_refused)


def test_sampled_requests_get_no_warning(pool, sums):
    done = pool.muster("requests", sums, "--gen_kwargs", json.dumps(SAMPLES | {"repetition_penalty": 1.5}))
    assert json.loads(done.stdout)["do_sample"] and done.stderr == pool.muster("requests", sums).stderr
