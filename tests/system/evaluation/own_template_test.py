"""A directory's chat template travels with its job, and the coordinator builds and scores the tasks."""

import json
import shutil
import sqlite3
import unittest
from contextlib import closing
from pathlib import Path
from typing import Any

from tests.faults.models import Model
from tests.support import stand_in_lm_eval
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

CHILD = {"MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM}
TEMPLATE = "{# unpublished #}{{ bos_token }}{{ messages }}<end7>"
CHAT = ("--apply_chat_template", "--redundancy", "1")


def added(*texts: str) -> dict[str, Any]:
    return {str(300 + number): {"content": text, "special": True, "lstrip": False} for number, text in enumerate(texts)}


class OwnTemplate(PoolTest):
    def begin(self, **env: str) -> None:
        self.start_pool([[]], env={"NLTK_DATA": self.folder, **env})

    def checkpoint(self, step: int, template: str = TEMPLATE) -> Path:
        folder = Path(self.path("run", f"checkpoint-{step}"))
        folder.parent.mkdir(exist_ok=True)
        Model("gpt_neox").write(str(folder))
        (folder / "chat_template.jinja").write_text(template)
        return folder

    def results(self, model: Path, *flags: str, env: dict[str, str] | None = None) -> Any:
        return self.run_job("--tasks", "quiz", *CHAT, *flags, model=str(model), env=env)[-1]["results"]

    def requests(self, step: str) -> list[Any]:
        logged = map(json.loads, Path(self.path("steps")).read_text().splitlines())
        return [request for request in logged if request["step"] == step]

    def stored_templates(self) -> int:
        with closing(sqlite3.connect(Path(self.server.state, "server.db"))) as database:
            return sum(b"unpublished" in bytes.fromhex(row) for (row,) in database.execute("SELECT row FROM jobs"))

    def test_a_detached_sweep_is_scored_by_the_pool_and_shares_its_build(self) -> None:
        self.begin(**CHILD)
        for step in (1, 2, 3):
            self.checkpoint(step)
        self.checkpoint(4, "Edited. " + TEMPLATE)
        Path(self.path("go")).touch()
        flags = ("run", self.path("run", "checkpoint-*"), *CHAT, "--detach", "--tasks")
        self.assert_fails(self.muster(*flags, "resolve_waits"), 0)
        self.assertEqual(len(self.requests("resolve")), 2)
        Path(self.path("go")).unlink()
        submitted = self.muster(*flags, "build_waits")
        self.assertNotIn("--score_locally", submitted.stderr)
        jobs = submitted.stdout.split()
        self.assertGreaterEqual(self.stored_templates(), 4)
        Path(self.path("go")).touch()
        summary = self.muster("results", *jobs, "--wait")
        self.assertEqual(summary.stdout.count("0.5000"), 4, summary.stdout + summary.stderr)
        self.assertNotIn("eported", summary.stdout)
        # The first build may begin before the other jobs are accepted, which then share a second one.
        self.assertIn(len(self.requests("build")), (2, 3))
        self.assert_fails(self.muster("compare", *jobs[:2]), 0)
        eventually(lambda: self.stored_templates() == 0, "a run that has ended keeps its template")

    def test_an_edited_template_is_a_new_job_with_or_without_shared_weights(self) -> None:
        self.begin(**CHILD)
        for flags in ((), ("--share_weights",)):
            model = self.checkpoint(len(flags))
            first, again = (self.results(model, *flags)["muster"] for _ in range(2))
            self.assertEqual((again["job"], again["run"], again["uploaded"]), (first["job"], 1, False))
            (model / "chat_template.jinja").write_text("Edited. " + TEMPLATE)
            self.assertNotEqual(self.results(model, *flags)["muster"]["job"], first["job"])

    def test_the_texts_are_for_the_owner_until_published(self) -> None:
        self.begin(**CHILD)
        create = ("token", "create", "--role", "researcher", "--uses", "99", "--json", "--owner")
        ada, eve = ({"MUSTER_TOKEN": json.loads(self.muster(*create, name).stdout)["word"]} for name in ("ada", "eve"))

        def reads(job: str, env: dict[str, str]) -> bool:
            folder = Path(self.path("out"))
            shutil.rmtree(folder, ignore_errors=True)
            done = self.muster("results", job, "-so", str(folder), env=env)
            (results,) = folder.rglob("results_*")
            self.assertIn("0.5000", done.stdout)
            has_samples = any(folder.rglob("samples_*"))
            self.assertEqual("Top secret" in done.stdout + done.stderr + results.read_text(), has_samples)
            return has_samples

        for flags in ((), ("--share_weights",)):
            model = self.checkpoint(len(flags))
            job = self.results(model, "--system_instruction", "Top secret", *flags, env=ada)["muster"]["job"]
            self.assertEqual([reads(job, env) for env in (ada, {}, eve)], [True, True, False])
        self.assert_fails(self.muster("compare", job, job, env=eve), 0)
        self.assert_fails(self.muster("publish", job, env=eve), 77)
        self.assert_fails(self.muster("publish", job, env=ada), 0)
        self.assertTrue(reads(job, eve))
        self.assert_fails(self.muster("publish", "--undo", job, env=ada), 0)
        self.assertFalse(reads(job, eve))

    def test_the_coordinator_gets_excerpts_and_no_path(self) -> None:
        self.begin(**CHILD)
        model = self.checkpoint(1, "Not used.")
        (model / "generation_config.json").write_text('{"eos_token_id": [0, 1], "transformers_version": "5"}')
        tokenizer = Path(shutil.copytree(model, self.path("tokenizer")))
        (tokenizer / "chat_template.jinja").write_bytes(TEMPLATE.encode() + b"\r\n")
        (tokenizer / "additional_chat_templates").mkdir()
        for name in ("rag", "other"):
            (tokenizer / "additional_chat_templates" / f"{name}.jinja").write_text(name)
        settings = {
            "bos_token": {"content": "<s>", "lstrip": False},
            "eos_token": "<end7>",
            "use_auth_token": "a credential",
            "added_tokens_decoder": added("<|eot|>", "<end7>", "<unused8>", "word"),
        }
        (tokenizer / "tokenizer_config.json").write_text(json.dumps(settings))
        (adapter := Path(self.path("adapter"))).mkdir()
        for name in ("adapter_config.json", "adapter_model.safetensors", "chat_template.jinja"):
            (adapter / name).write_text("{}")
        flags = ("--apply_chat_template", "rag", "--model_args", f"tokenizer={tokenizer},peft={adapter}")
        Path(self.path("go")).touch()
        self.muster("run", str(model), "--tasks", "resolve_waits", *flags, "--detach")
        (request,) = self.requests("resolve")
        self.assertNotIn(self.folder, json.dumps([request[part] for part in ("tokenizer", "model", "adapter")]))
        self.assertEqual(request["adapter"]["files"], {"tokenizer_config.json": {}, "chat_template.jinja": "{}"})
        self.assertEqual(request["model"]["files"], {"generation_config.json": {"eos_token_id": [0, 1]}})
        files = request["tokenizer"]["files"]
        tokens = files.pop("tokenizer.json")
        expected = {
            "tokenizer_config.json": {"bos_token": "<s>", "eos_token": "<end7>"},
            "chat_template.jinja": TEMPLATE + "\n",
            "additional_chat_templates/rag.jinja": "rag",
        }
        self.assertEqual(files, expected)
        listed = {token["content"]: token["id"] for token in tokens["added_tokens"]}
        ids = [listed.get(text) for text in ("<|eot|>", "<end7>", "<unused8>", "word")]
        self.assertEqual(ids, ["300", "301", None, None])
        self.assertTrue(tokens["omits_numbered_tokens"])

    def test_the_client_builds_what_cannot_travel(self) -> None:
        self.begin(**CHILD)
        model = self.checkpoint(1, "x" * (129 << 10))
        self.assert_fails(self.muster("run", str(model), "--tasks", "quiz", *CHAT), 78, "cannot be sent", "[lm-eval]")
        self.assertTrue(self.results(model, env=CHILD)["muster"]["uploaded"])
        self.assertTrue(self.results(self.checkpoint(2), "--score_locally", env=CHILD)["muster"]["uploaded"])

    def test_the_client_builds_what_the_coordinator_accepts_and_cannot_build(self) -> None:
        self.begin(**CHILD)
        models = [str(self.checkpoint(step)) for step in (1, 2)]
        flags = ("--tasks", "build_needs_client", *CHAT)
        self.assert_fails(self.muster("run", models[0], *flags), 1, "it runs code", "[lm-eval]")
        done = self.run_job(*flags, model=models[0], env=CHILD)[-1]
        self.assertTrue(done["results"]["muster"]["uploaded"])
        sweep = self.muster("run", "--llm_name", *models, *flags, "--json", env=CHILD)
        self.assert_fails(sweep, 0, "the coordinator could not build job")
        self.assertEqual([one["state"] for one in json.loads(sweep.stdout.splitlines()[-1])["models"]], ["done"] * 2)

    def test_the_client_builds_for_a_coordinator_without_lm_eval(self) -> None:
        self.begin()
        self.assertTrue(self.results(self.checkpoint(1), env=CHILD)["muster"]["uploaded"])
        self.assertEqual(self.stored_templates(), 0)

    def test_a_detached_sweep_of_a_file_has_its_scores(self) -> None:
        self.begin()
        for step, template in ((1, TEMPLATE), (2, "Edited. " + TEMPLATE)):
            self.checkpoint(step, template)
        Path(file := self.path("sums.csv")).write_text("question,answer\n1+1=,2\n1+2=,3\n")
        flags = ("--tasks", file, *CHAT, "--gen_kwargs", "max_gen_toks=2", "--detach")
        jobs = self.muster("run", self.path("run", "checkpoint-*"), *flags, env=CHILD).stdout.split()
        summary = json.loads(self.muster("results", *jobs, "--wait", "--json").stdout.splitlines()[-1])
        self.assertEqual([list(model["scores"]) for model in summary["models"]], [["sums"]] * 2)


if __name__ == "__main__":
    unittest.main()
