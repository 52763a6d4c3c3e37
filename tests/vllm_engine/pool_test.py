"""A pool of one vLLM worker and one native worker."""

import contextlib
import json
from pathlib import Path

from tests.support.processes import Pool
from tests.support.programs import DATASETS
from tests.vllm_engine.engines import PYTHIA, write_program


def test_every_item_settles_with_both_votes_and_no_charge(tmp_path: Path) -> None:
    with contextlib.closing(Pool()) as pool:
        pool.start_pool([["--role", "storage"]], env={"MUSTER_DATA_DIR": DATASETS})
        variables = {"MUSTER_VLLM_ENGINE": str(write_program(tmp_path))}
        for engine in ("vllm", "native"):
            flags = ["--role", "compute", "--engine", engine, "--device", "cpu", "--threads", "1"]
            pool.start("worker", *flags, env=variables)
        # The native engine has finished the first job before vLLM has loaded. Both generate in the second.
        for sampling in ("temperature=0.6,top_p=0.95", "temperature=1.0,top_k=20"):
            model = ["--llm_name", str(PYTHIA), "--gen_kwargs", f"max_gen_toks=32,do_sample=True,{sampling}"]
            tasks = ["--tasks", "gsm8k,arc_easy", "--num_fewshot", "0", "--limit", "24"]
            done = pool.muster("run", "--json", *model, *tasks, "--quorum_wait", "600", seconds=600)
            assert done.returncode == 0, done.stderr
            about = json.loads(done.stdout.splitlines()[-1])["results"]["muster"]
            assert [votes["least"] for votes in about["votes"].values()] == [2, 2]
            assert sorted("vllm" in name for name in about["classes"]) == [False, True]
        machines = json.loads(pool.muster("status", "--json").stdout)["machines"]
        assert len(machines) >= 3 and not any(machine["charges"] for machine in machines)
