"""The engine as a program: what it says of a model, and that the converted model knows its capital."""
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import unittest

from tests.support import status
from tests.support.engine_loop import receive, send
from tests.support.evaluation import score, score_command, write_requests
from tests.support.processes import free_port
from tests.support.programs import DATASETS, ENGINE, NEOX, SMOL
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually


class Engine(unittest.TestCase):
    def test_after_the_capital_of_france_is_comes_paris(self):
        asked = "The capital of France is"
        paris, london = score(SMOL, [(asked, " Paris"), (asked, " London")])
        self.assertTrue(paris["is_greedy"])
        self.assertFalse(london["is_greedy"])
        self.assertGreater(paris["loglikelihood"], london["loglikelihood"])

    def test_blank_lines_and_line_ends_of_other_systems(self):
        line = json.dumps({"context": "a", "continuation": " b"})
        with tempfile.TemporaryDirectory() as work:
            with open(os.path.join(work, "in"), "w", newline="") as out:
                out.write(f"\r\n{line}\r\n \t\r\n\n{line}")
            command = score_command(NEOX, os.path.join(work, "in"), os.path.join(work, "out"))
            done = subprocess.run(command, capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, done.stderr)
            with open(os.path.join(work, "out")) as lines:
                self.assertEqual(len(list(lines)), 2)

    def test_info_tells_what_a_model_is(self):
        check = json.loads(subprocess.run([ENGINE, "self-check"], check=True, capture_output=True).stdout)
        self.assertEqual(list(check), ["instruction_set", "numeric_class"])
        for model, family, parameters in ((SMOL, "llama", 134515008), (NEOX, "gpt_neox", 14067712)):
            info = json.loads(subprocess.run([ENGINE, "info", "--model", model], check=True, capture_output=True).stdout)
            self.assertEqual((info["architecture"], info["parameters"]), (family, parameters))
            self.assertEqual(info["kinds"], ["loglikelihood", "rolling", "generate"])
            self.assertEqual({key: info[key] for key in check}, check)
            self.assertRegex(info["numeric_class"], r"^exact-float32-\d+$")
            self.assertFalse(info["approximate"])

    def test_it_needs_no_libtorch(self):
        self.assertNotIn("torch", subprocess.run(["ldd", ENGINE], check=True, capture_output=True, text=True).stdout)

    def test_which_head_of_a_tied_model_is_used_is_said(self):
        with tempfile.TemporaryDirectory() as work:
            tied = os.path.join(work, "tied")
            shutil.copytree(NEOX, tied)
            with open(os.path.join(tied, "config.json"), "r+") as file:
                config = {**json.load(file), "tie_word_embeddings": True}
                file.seek(0)
                json.dump(config, file)
                file.truncate()
            info = subprocess.run([ENGINE, "info", "--model", tied], check=True, capture_output=True).stdout
            self.assertIn("lm-eval ties them", json.loads(info)["note"])
            ours, theirs = socket.socketpair()
            with ours, theirs:
                engine = subprocess.Popen([ENGINE, "serve", "--fd", str(theirs.fileno())], pass_fds=[theirs.fileno()],
                                          stderr=subprocess.PIPE, text=True)
                theirs.close()
                send(ours, {"type": "load", "id": 1, "model": tied, "threads": 1})
                answer = receive(ours)
            self.assertEqual(answer["type"], "ready", answer)
            self.assertIn("lm-eval ties them", answer["note"])
            self.assertIn("config.json ties embed_out.weight", engine.communicate()[1])

    def test_what_a_worker_asked_for_before_it_died_is_not_done(self):
        ours, theirs = socket.socketpair()
        with theirs:
            with ours:
                send(ours, {"type": "load", "id": 1, "model": NEOX, "threads": 1})
            done = subprocess.run([ENGINE, "serve", "--fd", str(theirs.fileno())], pass_fds=[theirs.fileno()],
                                  capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_the_transformers_engine_dies_with_its_worker_from_the_start(self):
        pr_get_pdeathsig = 2
        with tempfile.TemporaryDirectory() as work:
            engine = os.path.join(work, "engine")
            with open(engine, "w") as program:
                program.write(f"#!{sys.executable}\nimport ctypes\nsignal = ctypes.c_int()\n"
                              f"ctypes.CDLL(None).prctl({pr_get_pdeathsig}, ctypes.byref(signal))\nprint(signal.value)\n")
            os.chmod(engine, 0o755)
            done = subprocess.run([ENGINE, "serve", "--fd", "0", "--engine", "transformers"], check=True,
                                  capture_output=True, text=True, env={**os.environ, "MUSTER_TRANSFORMERS_ENGINE": engine})
        self.assertEqual(int(done.stdout), signal.SIGKILL)


class Cache(PoolTest):
    def engine(self, requests, *flags, model=NEOX):
        write_requests(self.path("in"), requests)
        command = score_command(model, self.path("in"), "/dev/stdout", *flags)
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def trie_size(self, requests):
        """The number of distinct prefixes of the model's inputs, which lack the last token of a request."""
        with open(self.path("texts"), "w") as texts:
            texts.writelines(json.dumps(context + continuation) + "\n" for context, continuation in requests)
        command = [ENGINE, "encode", "--model", NEOX, "--texts", self.path("texts"), "--output", "/dev/stdout"]
        nodes = {}
        for line in subprocess.run(command, check=True, capture_output=True).stdout.splitlines():
            node = None
            for token in json.loads(line)[:-1]:
                node = nodes.setdefault((node, token), len(nodes))
        return len(nodes)

    def test_each_token_of_a_few_shot_task_is_computed_once(self):
        task = ("mmlu_anatomy", "--num_fewshot", "5", "--limit", "60")
        data = {"MUSTER_DATA_DIR": DATASETS}
        lines = map(json.loads, self.muster("requests", *task, env=data).stdout.splitlines())
        requests = [(line["context"], line["continuation"]) for line in lines]
        tokens = self.trie_size(requests)
        self.assertLess(tokens, 60 * self.trie_size(requests[:1]) / 4)

        alone = self.engine(requests[::2] + requests[1::2], "--stats")
        self.assertEqual(json.loads(alone.stderr), {"requests": 240, "computed_tokens": tokens})

        port = free_port()
        self.start_pool([["--status_port", str(port)]], env=data)
        self.run_job("--tasks", *task, "--redundancy", "1", model=NEOX)
        eventually(lambda: status.metrics(port)["muster_computed_tokens_total"] >= tokens, "tokens are missing")
        self.assertEqual(status.metrics(port)["muster_computed_tokens_total"], tokens)

    def test_a_small_cache_changes_no_result_and_bounds_an_input(self):
        requests = [(f"{first} " + "word " * 60, f"end {last}") for last in range(2) for first in range(8)]
        small = self.engine(requests, "--kv_cache", "2MiB")
        self.assertEqual((small.returncode, small.stdout), (0, self.engine(requests).stdout))
        self.assert_fails(self.engine([*requests, ("word " * 900, "end")], "--kv_cache", "2MiB"), 1, "in:17", "KV cache")
        for size in ("0", "-1", "much", "1.5GB", "99999999999GiB", ""):
            self.assert_fails(self.engine(requests, "--kv_cache", size), 2, "--kv_cache")

    def test_a_model_that_does_not_fit_is_refused(self):
        model = shutil.copytree(NEOX, self.path("model"))
        memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGESIZE")
        os.truncate(os.path.join(model, "model.safetensors"), memory)  # Sparse.
        done = self.engine([("a", " b")], model=model)
        self.assert_fails(done, 1)
        needed, usable = map(int, re.findall(r"(\d+) MiB", done.stderr))
        self.assertTrue(needed > memory >> 20 >= usable > 0, done.stderr)


if __name__ == "__main__":
    unittest.main()
