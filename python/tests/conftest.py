import gc

import pytest

from muster.engine import environment
from muster.transformers_import import import_transformers

environment.prepare()  # Before anything imports transformers.
gc.disable()
import_transformers()

import tiny  # noqa: E402
from torch.utils import collect_env  # noqa: E402

gc.freeze()
gc.set_threshold(100_000)
gc.enable()
# lm-eval asks for this after each evaluation, and it takes over a second.
collect_env.get_pretty_env_info = lambda: "the test machine"


def pytest_collection_finish() -> None:
    """The engine collects garbage for each model. That need not visit the libraries that the tests have imported."""
    gc.freeze()


@pytest.fixture(autouse=True)
def own_state_home(monkeypatch: pytest.MonkeyPatch, tmp_path_factory: pytest.TempPathFactory) -> None:
    """No test reads or writes the user's kept runs."""
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path_factory.mktemp("state")))
    monkeypatch.delenv("MUSTER_NO_KEEP", raising=False)


@pytest.fixture(scope="session")
def tokenizer_directory(tmp_path_factory):
    directory = tmp_path_factory.mktemp("tokenizer")
    tiny.tokenizer().save_pretrained(directory)
    return directory


@pytest.fixture
def llama(tmp_path):
    """The directory of a tiny Llama with its tokenizer, which the test may change."""
    return tiny.save(tiny.model("llama"), tmp_path / "llama")


@pytest.fixture
def loopback(monkeypatch):
    """A pool that has not been started. The test's own environment points to it."""
    from tests.support.processes import Pool  # Its import changes the environment.

    pool = Pool()
    for name, value in pool.address().items():
        monkeypatch.setenv(name, value)
    yield pool
    pool.close()


@pytest.fixture(scope="session")
def task_data(tmp_path_factory):
    import stock_tasks

    return stock_tasks.write_data(tmp_path_factory.mktemp("data"))


@pytest.fixture(scope="session")
def child(tmp_path_factory, task_data):
    import task_child

    with task_child.start(tmp_path_factory.mktemp("child"), task_data) as started:
        yield started
