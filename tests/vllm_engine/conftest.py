"""The tests share one process per engine, because importing vLLM is slow."""

from collections.abc import Iterator
from pathlib import Path

import pytest
import tiny

pytest.register_assert_rewrite("tests.vllm_engine.engines")

from tests.support.programs import ENGINE
from tests.vllm_engine.engines import Engine, Vllm


@pytest.fixture(scope="session")
def shared_vllm(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Vllm]:
    with Vllm(tmp_path_factory.mktemp("controls")) as engine:
        yield engine
        assert engine.take_records("other_hosts") == []


@pytest.fixture
def vllm(shared_vllm: Vllm) -> Iterator[Vllm]:
    shared_vllm.configure()
    yield shared_vllm
    for fault in (
        "out_of_memory",
        "wrong_prefill",
        "wrong_decoding",
        "no_window",
        "noise",
        "recurrent",
        "b200",
        "card",
    ):
        (shared_vllm.controls / fault).unlink(missing_ok=True)


@pytest.fixture(scope="session")
def native() -> Iterator[Engine]:
    with Engine([ENGINE]) as engine:
        yield engine


@pytest.fixture
def llama(tmp_path: Path) -> Path:
    tiny.save(tiny.model("llama", head_dim=32), tmp_path / "llama")
    return tmp_path / "llama"
