"""Runs gsm8k on one server with muster and with lm-eval."""

import json
import subprocess
from pathlib import Path
from typing import Any

from tests.served.mock_server import Json
from tests.served.support import environment_in
from tests.support.programs import DATASETS, MUSTER, NO_DATA_DOWNLOADS, ROOT, WITH_LM_EVAL


def lm_eval_variables(folder: Path) -> dict[str, str]:
    own = {"HF_HOME": str(folder / "hf"), "MUSTER_DATA_DIR": DATASETS}
    return environment_in(folder) | WITH_LM_EVAL | NO_DATA_DOWNLOADS | own


def ask_lm_eval(folder: Path, *words: object) -> Any:
    python = Path(WITH_LM_EVAL["MUSTER_LM_EVAL"]).with_name("python")
    command = [str(python), "-m", "tests.served.lm_eval_client", *map(str, words)]
    done = subprocess.run(command, cwd=ROOT, env=lm_eval_variables(folder), capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout.splitlines()[-1])


def gsm8k_by_both(
    folder: Path, url: str, limit: int, gen_kwargs: str, backend: str = "local-chat-completions"
) -> tuple[list[Json], list[Json]]:
    """The samples of muster and of lm-eval, in one form and order."""
    model = ["--model", backend, "--model_args", f"model=smol,base_url={url}"]
    flags = ["--tasks", "gsm8k", "--limit", str(limit), "--gen_kwargs", gen_kwargs, "-o", backend, "--log_samples"]
    variables = lm_eval_variables(folder)
    done = subprocess.run([MUSTER, "run", *model, *flags], cwd=folder, env=variables, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    (file,) = (folder / backend).rglob("samples_*.jsonl")
    own = [
        {
            "key": [line["doc_id"], line["filter"]],
            "prompt": line["arguments"]["gen_args_0"]["arg_0"],
            "text": line["resps"][0][0],
            "exact_match": line["exact_match"],
        }
        for line in map(json.loads, file.read_text().splitlines())
        if "exact_match" in line
    ]
    theirs = ask_lm_eval(folder, "gsm8k", url, limit, gen_kwargs, backend)
    return sorted(own, key=lambda line: line["key"]), sorted(theirs, key=lambda line: line["key"])
