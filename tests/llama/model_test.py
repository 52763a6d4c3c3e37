"""A GGUF file is an ordinary model: local, split or on the Hub, with its own template, and without PyTorch."""

import json
import os
import subprocess
import sys
import unittest
from pathlib import Path

from tests.llama.engine_test import letters
from tests.llama.models import quantize, write_model
from tests.serve.support import ENDPOINT, Served
from tests.support import stand_in_lm_eval
from tests.support.fake_hub import COMMIT
from tests.support.processes import RUN_S
from tests.support.programs import BIN, WITH_LLAMA
from tests.support.test_cases import HubPoolTest

TEMPLATE = "{{ bos_token }}{% for m in messages %}{{ m.role }}: {{ m.content }}{{ eos_token }}{% endfor %}>"
PROMPT = "<|begin|>user: Hi<|endoftext|>>"
PLUGIN = """
import json, sys
from muster.tasks import process
process.prepare()  # It hides PyTorch.
from lm_eval.api.instance import Instance
from lm_eval_muster import MusterLM
from muster.tasks.request import Request, TokenizerSource
from muster.tasks.template import ChatTemplate

chat, options = [{"role": "user", "content": "Hi"}], json.loads(sys.argv[1])
model = MusterLM(pretrained="lab/quants:Q8_0", redundancy=1)
prompts = [model.apply_chat_template(chat)]
prompts += [ChatTemplate(Request(tokenizer=TokenizerSource(**source), stock_only=True))(chat) for source in options]
model.loglikelihood([Instance("loglikelihood", {}, (prompts[0], " yes"), 0)])
print(json.dumps([prompts, model.max_length, model.get_model_info()["model_dtype"], "torch" in sys.modules]))
"""


def add_template(writer):
    writer.add_chat_template(TEMPLATE)


class GgufModels(HubPoolTest):
    def setUp(self):
        super().setUp()
        self.environment |= self.env | WITH_LLAMA | {"HF_HUB_CACHE": self.path("hub"), "NLTK_DATA": self.folder}
        self.files = Path(self.path("q"))
        self.files.mkdir()
        self.first = write_model(self.files / "m.gguf", layers=1, context=96, tensors_per_part=6, edit=add_template)
        self.parts = {f"Q8_0/{path.name}": path.read_bytes() for path in self.files.iterdir()}
        self.hub.others["lab/quants"] = self.parts | {"m-Q4_0.gguf": b"other", "mmproj-Q8_0.gguf": b"projector"}
        Path(self.path("own.csv")).write_text("text\nA ferry left at dawn.\n")
        self.task = ("--tasks", self.path("own.csv"), "--redundancy", "1")

    def scores(self, model, *flags):
        results = self.run_job(*self.task, *flags, model=str(model))[-1]["results"]
        self.assertIn("dtype=packed", json.dumps(results))
        return results["results"]

    def test_a_split_file_scores_like_the_whole_on_every_route(self):
        whole = write_model(self.path("whole.gguf"), layers=1, context=96)
        (self.files / "mmproj-F16.gguf").write_text("projector")
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]])
        expected = self.scores(whole)
        self.assertEqual(self.scores(self.files / "*.gguf", "--share_weights"), expected)
        self.assertEqual(self.scores("lab/quants:q8_0"), expected)
        self.assertCountEqual(self.hub.downloads, self.parts)
        self.assert_fails(self.muster("compare", str(whole), "lab/quants:Q8_0"), 0)
        self.assertEqual(self.scores("hf.co/lab/quants:Q8_0", "--share_weights"), expected)
        self.assert_fails(self.muster("run", "lab/quants:Q5_K", *self.task), 78, "no GGUF file for Q5_K", "m-Q4_0")

    def test_an_incomplete_file_is_refused_before_a_job_exists(self):
        def refusal(model):
            done = self.muster("run", "--local", str(model), *self.task, "--json")
            self.assertNotEqual(done.returncode, 0)
            self.assertNotIn("accepted", done.stdout)
            return done.stderr

        last = max(self.files.iterdir())
        last.write_bytes(last.read_bytes()[:-1])
        self.assertIn(f"{last.name}: the file is truncated", refusal(self.first))
        self.first.unlink()
        self.assertIn(f"{self.first.name} is missing", refusal(self.files / "*.gguf"))
        self.assertIn("no such file", refusal(self.first))

    def test_names_as_other_gguf_tools_take_them(self):
        blob = write_model(self.path("sha256-" + "ab" * 32), layers=1, context=96)
        self.start_pool([["--role", "storage"]] * 2 + [["--role", "compute"]])
        expected = self.scores(blob, "--share_weights")
        self.assertEqual(self.scores(self.files), expected)
        self.assert_fails(self.muster("compare", str(blob), str(self.files)), 0)
        self.assertEqual(self.scores(f"https://huggingface.co/lab/quants/blob/main/{min(self.parts)}"), expected)
        write_model(self.files / "matrix.gguf", layers=1, edit=lambda writer: writer.add_type("imatrix"))
        self.assert_fails(self.muster("run", str(self.files / "*.gguf"), *self.task), 0, "is an importance matrix")
        self.assert_fails(self.muster("run", str(blob), "--model_args=peft=a-LoRA.gguf", *self.task), 78, "export-lora")

    def test_a_local_run_takes_a_bound_on_its_cache(self):
        model = write_model(self.path("m.gguf"))
        Path(self.path("long.csv")).write_text("question,answer\nHi,1\n" + "x" * 1500 + ",2\n")
        run = ("run", "--local", str(model), "--tasks", self.path("long.csv"), "--gen_kwargs=max_gen_toks=2")
        done = self.muster(*run, "--kv_cache=1MB")
        self.assertRegex(done.stdout + done.stderr, r"tokens needs 1.6 MB of KV cache, and the limit is 1.0 MB")

    def test_a_run_names_the_sampling_that_the_file_recommends(self):
        model = write_model(self.path("hot.gguf"), edit=lambda writer: writer.add_float32("general.sampling.temp", 0.6))
        Path(self.path("ask.csv")).write_text("question,answer\nHi,1\n")
        done = self.muster("run", "--local", str(model), "--tasks", self.path("ask.csv"), "--gen_kwargs=max_gen_toks=2")
        self.assertIn("--gen_kwargs do_sample=True,temperature=0.6", done.stdout + done.stderr)

    def test_a_local_run_repeats_its_values_on_any_number_of_cores(self):
        model = quantize(write_model(self.path("f32.gguf")), self.path("packed.gguf"))
        rows = [letters(seed, 20 + seed) for seed in range(100)]
        Path(self.path("scored.csv")).write_text("\n".join(["text", *rows]))
        Path(self.path("asked.csv")).write_text("\n".join(["question,answer", *(f"{row},1" for row in rows)]))
        tasks = ("--tasks", f"{self.path('scored.csv')},{self.path('asked.csv')}", "--gen_kwargs=max_gen_toks=16")

        def responses(output):
            self.run_job("--local", "--force", *tasks, "--log_samples", "-o", self.path(output), model=str(model))
            files = sorted(Path(self.path(output)).rglob("samples_*"))
            return [json.loads(line)["resps"] for file in files for line in file.read_text().splitlines()]

        first = responses("first")
        self.addCleanup(os.sched_setaffinity, 0, cores := os.sched_getaffinity(0))
        os.sched_setaffinity(0, [min(cores)])
        self.assertEqual(len(first), 200)
        self.assertEqual(sum(one != other for one, other in zip(first, responses("second"), strict=True)), 0)

    def test_the_coordinator_and_the_plugin_render_the_files_template(self):
        self.start_pool([[]], env={"MUSTER_LM_EVAL": stand_in_lm_eval.PROGRAM})
        Path(self.path("go")).touch()  # The stand-in logs each build, and then waits for this file.
        for model in (str(self.first), "lab/quants:Q8_0"):
            self.run_job("--tasks", "build_waits", "--apply_chat_template", "--redundancy", "1", model=model)
        steps = map(json.loads, Path(self.path("steps")).read_text().splitlines())
        sources = [step["tokenizer"] for step in steps if step["step"] == "build"]
        self.assertNotIn(self.folder, json.dumps(sources))
        self.assertEqual(sources[1], {"name": "lab/quants", "revision": COMMIT, "gguf_file": min(self.parts)})
        env = self.address() | {"MUSTER_BIN": BIN, "HF_HUB_CACHE": self.path("empty"), "HOME": self.folder}
        command = [sys.executable, "-c", PLUGIN, json.dumps(sources)]
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=RUN_S, check=False)
        self.assert_fails(done, 0)
        self.assertEqual(json.loads(done.stdout), [[PROMPT] * 3, 96, "packed", False])
        self.assertCountEqual(self.hub.downloads, self.parts)  # Only by the worker.

    def test_the_endpoint_serves_a_local_file(self):
        env = self.address() | {"MUSTER_SERVE": ENDPOINT}
        served = Served([self.program, "serve", "--local", "--llm_name", str(self.first)], env=env)
        self.runs.append(served)
        reply = served.ready().chat("Hi", temperature=0)
        self.assertTrue(reply.text)
        self.assertEqual(reply.body["usage"]["prompt_tokens"], len("user: Hi>") + 2)
        self.assertIn("96 tokens", served.chat("x" * 96).body["error"]["message"])


if __name__ == "__main__":
    unittest.main()
