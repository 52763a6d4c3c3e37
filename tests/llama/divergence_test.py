"""The task kl_divergence: its values on each engine, its table, and its votes."""

import json
import shutil
import unittest
from pathlib import Path
from xml.etree import ElementTree

import gguf
import numpy as np

from tests.llama.engine import Engine
from tests.llama.models import SMOL_F32, quantize, write_model
from tests.llama.token_lists import WholeLogits, decode, full_divergence, listing
from tests.support.programs import ENGINE, NEOX, SMOL, WITH_LLAMA, WITH_TRANSFORMERS
from tests.support.stand_in_engine import StandInEngine
from tests.support.test_cases import PagesTest

TASK = ("--tasks", "kl_divergence")
STORAGE = [["--role=storage"]] * 2


class Divergence(PagesTest):
    reuse = True

    def setUp(self):
        super().setUp()
        self.environment |= WITH_LLAMA
        self.original = str(write_model(self.path("f32.gguf")))

    def quantized(self, kind):
        return str(quantize(self.original, self.path(f"{kind}.gguf"), kind))

    def output(self, *words, env=None):
        done = self.muster(*words, env=env)
        self.assert_fails(done, 0)
        return done.stdout + done.stderr

    def last_json(self, *words, env=None):
        done = self.muster(*words, "--json", env=env)
        self.assert_fails(done, 0)
        return json.loads(done.stdout.splitlines()[-1])

    def rows(self, *words):
        return self.last_json("run", *words)["ranking"]["tasks"][-1]["models"]

    def test_the_table_has_the_divergence_of_all_logits(self):
        files = [self.quantized("Q4_0"), self.quantized("Q8_0")]
        command = ("--local", *TASK, "--limit=8", "--llm_name", self.original, *files)
        base, *rows = self.rows(*command)
        self.assertEqual([base["kl"], *(row["model"] for row in rows)], [None, *reversed(files)])
        lines = map(json.loads, self.output("requests", "kl_divergence", "--limit=8").splitlines())
        with Engine(self.original) as engine:
            texts = [decode(result[4]) for result in engine.ask([listing(**line) for line in lines])]
        whole = {name: WholeLogits(name) for name in (self.original, *files)}
        logprobs = {name: np.concatenate([model.logprobs(text) for text in texts]) for name, model in whole.items()}
        for row in rows:
            ours, theirs = logprobs[self.original], logprobs[row["model"]]
            self.assertAlmostEqual(row["kl"] / full_divergence(ours, theirs).mean(), 1, delta=0.03)
            self.assertAlmostEqual(row["same_top_token"], np.mean(ours.argmax(1) == theirs.argmax(1)), delta=0.02)
            self.assertEqual((row["kl_tokens"], row["kl_is_lower_bound"]), (len(ours), False))

        table = self.output("run", *command, "-s", "-o", self.path("out"))
        row = rows[-1]
        self.assertRegex(table, rf"\|{row['kl']:8.5f}\|{row['kl_low']:.5f} to {row['kl_high']:.5f}\| +\d+\.\d%\|")
        self.assertNotIn("weak", table)
        (plot,) = Path(self.path("out")).glob("summary_*.svg")
        self.assertIn(f"{row['kl']:.5f}", list(ElementTree.parse(plot).getroot().itertext()))
        self.assertEqual(self.last_json("compare", "--local", base["job"], row["job"])["tasks"][0]["kl"], row["kl"])

    def test_a_model_alone_is_kept_and_a_further_file_computes_only_itself(self):
        alone = self.output("run", "--local", *TASK, "--limit=3", "--llm_name", self.original, "--name=base")
        self.assertRegex(alone, "needs two models.*muster compare [0-9a-f]+ OTHER --local")
        Path(self.path("quiz.jsonl")).write_text('{"question": "2 + 2?", "choices": ["4", "five"], "answer": 0}\n')
        tasks = ("--tasks", f"kl_divergence,{self.path('quiz.jsonl')}", "--limit=3", "--gen_kwargs=max_gen_toks=2")
        summary = self.last_json("run", "--local", *tasks, "--llm_name", self.original, self.quantized("Q8_0"))
        base, row = summary["ranking"]["tasks"][-1]["models"]
        self.assertIn(f"muster compare {base['job']} ", alone)
        self.assertEqual(base["run"], 1)
        self.assertRegex(self.output("compare", "--local", "base", row["job"]), f"of B from A is {row['kl']:.5f}")
        # As in every release, `job` is the model's first job here.
        older = summary["quantization"]["tasks"][-1]["models"][1]
        self.assertEqual((older["job"], older["task_job"]), (summary["models"][1]["job"], row["job"]))
        self.assertNotEqual(older["job"], older["task_job"])

    def test_the_engines_agree_and_the_native_one_with_itself_exactly(self):
        Path(self.path("own.txt")).write_text("The ferry left before sunrise, and nobody on deck said a word.\n")
        job = ("--local", "--tasks", self.path("own.txt"), "--task_type=kl_divergence")
        base, row = self.rows(*job, "--llm_name", SMOL, str(SMOL_F32))
        self.assertEqual((row["kl_tokens"], row["same_top_token"], row["kl_low"]), (13, 1, None))
        self.assertLess(row["kl"], 1e-7)

        def divergence(*flags, env=None):
            self.output("run", *job, "--llm_name", NEOX, "--force", *flags, env=env)
            return self.last_json("compare", "--local", "first", flags[0].split("=")[1])["tasks"][0]["kl"]

        divergence("--name=first")
        self.assertEqual(divergence("--name=second"), 0)
        # Only the transformers engine has this option.
        on_torch = divergence("--name=torch", "--model_args=prefix_token_id=0", env=WITH_TRANSFORMERS)
        self.assertTrue(0 < on_torch < 1e-8)
        self.assertIsNone(base["kl"])

    def test_other_tokens_are_refused_padding_is_not_and_a_distant_model_gets_a_bound(self):
        def pad(writer):
            for name in ("token_embd.weight", "output.weight"):
                writer.tensors[0][name].tensor[:-3] = tensors[name]
                writer.tensors[0][name].tensor[-3:] = tensors[name][0] / 100
            for name in tensors.keys() - {"token_embd.weight", "output.weight"}:
                writer.tensors[0][name].tensor[:] = tensors[name]

        def sharpen(writer):
            writer.tensors[0]["output.weight"].tensor *= 4

        tensors = {tensor.name: tensor.data for tensor in gguf.GGUFReader(self.original).tensors}
        padded = write_model(self.path("padded.gguf"), more_tokens=("[PAD0]", "[PAD1]", "[PAD2]"), edit=pad)
        distant = write_model(self.path("distant.gguf"), seed=2, edit=sharpen)
        other = write_model(self.path("bos.gguf"), edit=lambda writer: writer.add_add_bos_token(True))
        models = ("--llm_name", self.original, *map(str, (padded, distant, other)))
        done = self.muster("run", "--local", *TASK, "--limit=3", *models)
        self.assert_fails(done, 1, "tokens differ, first in text 1 at token 1 (id 257 instead of 84)")
        self.assertRegex(done.stdout, r"padded\.gguf *\|packed\|[^|]+\|[≥ ]+0\.00\d+\|.*100\.0%")
        self.assertRegex(done.stdout, r"distant\.gguf *\|packed\|[^|]+\|≥ \d+\.\d+\|")
        self.assertRegex(done.stdout, r"bos\.gguf *\|packed\|[^|]+\| +N/A\|")
        self.assertIn("its figure is a lower bound", done.stdout)

    def test_a_pool_votes_says_that_the_check_is_weak_and_shows_the_table(self):
        self.start_pool(STORAGE + [["--role=compute"]] * 2, env=WITH_LLAMA)
        # These texts need more than one chunk.
        summary = self.last_json("run", *TASK, "--limit=24", "--llm_name", self.original, self.quantized("Q4_0"))
        self.assertIn("the cross-check is weak: its tolerance for llama.cpp", summary["table"])
        base, row = summary["ranking"]["tasks"][0]["models"]
        self.assertEqual(row["kl_tokens"], 24 * 192)
        self.assertRegex(self.output("results", row["job"]), r"bits_per_byte.*\| *2\|")
        self.open_website()
        self.read_as_member()
        compared = self.tell(f"/compare?a={base['job']}.1&b={row['job']}.1")
        self.assertIn(f"KL divergence of B from A is {row['kl']:.5f}", compared["sentence"])

    def test_a_forged_list_is_charged_and_a_malformed_one_fails(self):
        self.start_pool(STORAGE + [["--role=compute"]] * 2)
        folder = Path(self.path("bin"))
        folder.mkdir()
        StandInEngine.install(folder)
        engine = StandInEngine(self.path("engine"), ENGINE)
        Path(engine.folder, "lists").write_text("cut")
        program = shutil.copy2(self.program, folder)
        liar = self.start("worker", "--role=compute", "--threads=1", env=engine.env, program=program)
        self.server.wait_for("worker .* joined", 5)
        Path(self.path("own.txt")).write_text("".join(f"The number {n} is here.\n" for n in range(40)))
        job = ("--tasks", self.path("own.txt"), "--task_type=kl_divergence", "--llm_name", NEOX, "--redundancy=3")
        run = self.begin_run(*job)
        liar.wait_for("the engine returned malformed token lists")
        Path(engine.folder, "lists").write_text("top")
        self.coordinator.wait_for("does not agree")
        self.start("worker", "--role=compute", "--threads=1")
        self.assertEqual(run.wait(), 0)
        self.server.wait_for("token lists that differ by")


if __name__ == "__main__":
    unittest.main()
