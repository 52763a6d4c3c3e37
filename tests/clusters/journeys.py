"""The tests that run both over ssh and on Ray."""

import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from tests.clusters.lab import LabTest
from tests.clusters.network import OWN_ADDRESS, Node
from tests.support.fake_hub import FakeHub
from tests.support.pictures import png
from tests.support.programs import MODELS, ROOT, WITH_LM_EVAL, WITH_TRANSFORMERS
from tests.support.stand_in_cards import StandInCards
from tests.support.terminal import on_terminal
from tests.support.waiting import eventually

TORCH_PYTHON = str(Path(WITH_TRANSFORMERS["MUSTER_TRANSFORMERS_ENGINE"]).with_name("python"))


class Journeys(LabTest):
    def add(self, name: str, env: dict[str, str] | None = None) -> Node:
        raise NotImplementedError

    def flags(self) -> tuple[str, ...]:
        """They borrow one worker on each node."""
        raise NotImplementedError

    def label(self, node: Node) -> str:
        """What messages call it."""
        raise NotImplementedError

    def restart(self, node: Node) -> None:
        raise NotImplementedError

    def borrow(self, *flags, **more):
        return self.begin_run(*flags, *self.flags(), **more)

    def two_slow_nodes(self, seconds=0.1):
        self.use_stand_in_engines()
        nodes = self.add("a"), self.add("b")
        for engine in self.engines.values():
            engine.sleep_per_item(seconds)
        return nodes

    def wait_for_weights(self, *nodes):
        for node in nodes:
            eventually(lambda node=node: list(node.scratch.rglob("model.safetensors")), "the weights have not arrived")

    def test_a_sweep_has_the_local_scores_and_is_kept(self):
        self.add("a"), self.add("b")
        other = str(shutil.copytree(self.model, self.own / "other"))
        Path(other, "config.json").write_text(Path(other, "config.json").read_text() + " ")
        sweep = ("--llm_name", self.model, other, *self.job[2:])
        table, local = self.borrow(*sweep).end(), self.begin_run("--local", "--no_keep", *sweep).end()
        scores = [re.findall(r"\d\.\d{4}", printed) for _, printed, _ in (table, local)]
        self.assertTrue(table[0] == 0 and scores[0] and scores[0] == scores[1], (table, local))
        self.assert_nothing_is_left()
        kept = self.muster("jobs", "--local", "--json", env={"MUSTER_SERVER": ""}).stdout.splitlines()
        self.assertEqual([json.loads(line)["state"] for line in kept], ["done", "done"])
        again = self.borrow(*self.job)
        self.assertEqual((again.end()[0], again.count("its run is reused"), again.count("sending muster")), (0, 1, 0))

    def test_two_nodes_share_the_work_and_check_each_other(self):
        self.two_slow_nodes()
        for engine in self.engines.values():
            engine.loads.close()
        run = self.borrow("--llm_name", self.model, "--tasks", self.questions(100))
        self.wait_for_weights(*self.nodes)
        for engine in self.engines.values():
            engine.loads.open()
        code, table, notes = run.end()
        self.assertEqual(code, 0, notes)
        self.assertRegex(table, r"1 \([6-9]\d of 100 items by a trusted machine alone\)")
        self.assertRegex(notes, "finished in .* on 2 machines")

    def test_a_node_that_loses_power_is_replaced_and_cleaned_when_it_returns(self):
        lost, other = self.two_slow_nodes()
        expected = self.local_scores()
        for engine in self.engines.values():
            engine.say_progress()
            engine.scores.close()
        run = self.borrow(*self.job, "--json")
        self.wait_for_weights(lost, other)
        (abandoned,) = lost.scratch.iterdir()
        lost.lose_power()
        run.wait_for(f"^muster: {self.label(lost)}: ")
        self.assertTrue(abandoned.exists())
        lost.boot()
        self.restart(lost)
        eventually(lambda: not abandoned.exists(), "the old folder is still there")
        self.wait_for_weights(lost)
        for engine in self.engines.values():
            engine.scores.open()
        self.assertEqual(self.scores(run), expected)
        self.assert_nothing_is_left()

    def test_a_silent_node_cleans_itself_and_the_job_goes_on(self):
        silent, other = self.two_slow_nodes()
        self.engines["a"].scores.close()
        self.engines["b"].loads.close()
        run = self.borrow(*self.job, "--json")
        self.wait_for_weights(silent, other)
        silent.set_link(works=False)
        self.engines["b"].loads.open()
        self.assertEqual(self.scores(run), self.local_scores())
        self.assert_nothing_is_left()

    def test_an_interrupted_run_resumes(self):
        nodes = self.two_slow_nodes(0.3)
        for how in (signal.SIGINT, signal.SIGKILL):
            run = self.borrow(*self.job, "--json")
            self.wait_for_weights(*nodes)
            run.stop(how)
            self.assert_nothing_is_left()
        run = self.borrow(*self.job)
        self.assertEqual((run.end()[0], run.count("resumes where it was interrupted")), (0, 1), run.lines)

    def test_twenty_kills_at_random_moments_leave_nothing(self):
        nodes = self.two_slow_nodes(5)
        draw = random.Random(seed := os.urandom(4).hex())
        first = self.borrow(*self.job)
        self.wait_for_weights(*nodes)
        span = time.monotonic() - first.began
        first.kill()
        for round_ in range(20):
            with self.subTest(seed=seed, round=round_):
                self.assert_nothing_is_left()
                is_new = draw.random() < 0.5
                if is_new:
                    draw.choice(nodes).forget_program()
                run = self.borrow(*self.job)
                time.sleep(draw.uniform(0, span if is_new else span / 2))
                if round_ % 4 == 0:
                    for pid in draw.choice(nodes).pids_of(draw.choice(["node-guard", "muster worker"])):
                        os.kill(pid, signal.SIGKILL)
                run.stop(draw.choice([signal.SIGKILL, signal.SIGKILL, signal.SIGINT]))
        self.assert_nothing_is_left()

    def test_nodes_download_a_public_model_and_get_no_token(self):
        hub = FakeHub(host=OWN_ADDRESS)
        self.addCleanup(hub.stop)
        self.use_stand_in_engines()
        node = self.add("a", {"HF_ENDPOINT": hub.url})
        own = {"HF_ENDPOINT": hub.url, "HF_HOME": str(self.own / "hf"), "HF_TOKEN": "hf_hush", "no_proxy": OWN_ADDRESS}
        job = ("--llm_name", "lab/tiny", *self.job[2:], "--json")
        hub.token, hub.access = "hf_hush", "gated"
        self.assert_one_error(self.borrow(*job, env=own), 78, f"{self.label(node)}: .*add --share_weights")
        self.finished(self.borrow(*job, "--share_weights", env=own))
        self.assert_nothing_is_left()
        self.assertEqual(list(node.home.rglob("*.safetensors")), [])
        hub.access = None
        self.engines["a"].scores.close()
        run = self.borrow(*job, env=own)
        eventually(lambda: node.pids_of("stand_in_engine") or not run.alive(), "no engine has started")
        self.assertTrue(run.alive(), run.lines)
        for pid in node.processes():
            seen = [Path(f"/proc/{pid}", name).read_bytes() for name in ("environ", "cmdline")]
            self.assertNotRegex(b" ".join(seen), b"hf_hush|MUSTER_TOKEN")
        self.engines["a"].scores.open()
        self.finished(run)
        self.assertTrue(list(node.home.rglob("model.safetensors")))

    def test_a_nodes_own_pytorch_runs_what_the_native_engine_cannot(self):
        node = self.add("a")
        make = "from transformers import *; import sys; AutoTokenizer.from_pretrained(sys.argv[1]).save_pretrained("
        make += "sys.argv[2]); BloomForCausalLM(BloomConfig(vocab_size=50304, n_head=2)).save_pretrained(sys.argv[2])"
        subprocess.run([TORCH_PYTHON, "-c", make, self.model, self.own / "bloom"], check=True, capture_output=True)
        job = ("--llm_name", str(self.own / "bloom"), *self.job[2:], "--json")
        refused = r"this model needs the transformers engine, but /\S+ lacks torch; .*pip install 'torch>="
        self.assert_one_error(self.borrow(*job), 78, f"{self.label(node)}: {refused}")
        missing = self.borrow(*job, "--remote_python", "no/python")
        self.assert_one_error(missing, 78, f"{self.label(node)}: {node.home}/no/python cannot be used")
        run = self.borrow(*job, "--remote_python", TORCH_PYTHON)
        self.wait_for_weights(node)
        (engine,) = eventually(lambda: node.pids_of("muster.engine serve"), "no engine has started")
        self.assertIn(f"PYTHONPATH={node.home}/.cache/muster".encode(), Path(f"/proc/{engine}/environ").read_bytes())
        self.assertEqual(self.scores(run), self.scores(self.begin_run("--local", *job, env=WITH_TRANSFORMERS)))
        self.assert_nothing_is_left()

    def test_images_reach_a_node(self):
        self.add("a")
        (self.own / "dot.png").write_bytes(png(1, side=64))
        row = {"image": "dot.png", "question": "What is it?", "answer": "noise"}
        (self.own / "pictures.jsonl").write_text(json.dumps(row) + "\n")
        model = Path(MODELS).parent / "deps/bench-models/SmolVLM-256M-Instruct"
        job = ("--llm_name", str(model), "--tasks", str(self.own / "pictures.jsonl"), "--json")
        job += ("--model_args", 'processor_args={"do_image_splitting":false}', "--gen_kwargs", "max_gen_toks=4")
        run = self.borrow(*job, "--remote_python", TORCH_PYTHON, env=WITH_LM_EVAL)
        self.assertIn("pictures", self.scores(run))
        self.assertEqual(run.count("1 image, sent only to your own nodes"), 1, run.lines)

    def test_the_terminal_shows_the_weights_on_their_way(self):
        node = self.add("a")
        self.finished(self.borrow(*self.job, "--json"))
        node.limit_download("20mbit")
        command = [self.program, "run", *self.job, "--force", *self.flags()]
        screen = on_terminal(command, self.folder, self.environment)
        self.assertEqual(screen.code, 0, screen.text)
        self.assertRegex(screen.written, rf"\[#+\.+\] .* MB of .* MB  sending the weights to {self.label(node)}")
        self.assertNotIn("sending the weights", screen.text)

    def test_python_takes_the_same_arguments(self):
        self.add("a"), self.add("b")
        flag, value = self.flags()[:2]
        option = f"{flag[2:]}={value.split(',') if flag == '--ssh' else value}"
        script = f"import muster; print(muster.run({self.model!r}, {self.job[3]!r}, {option}).scores['questions/acc'])"
        env = os.environ | self.environment
        env["PYTHONPATH"] = f"{ROOT}/python:{env.get('PYTHONPATH', '')}"
        env["PATH"] = f"{Path(self.program).parent}:{env['PATH']}"
        done = subprocess.run([sys.executable, "-c", script], env=env, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(float(done.stdout), self.local_scores()["questions"]["acc,none"])

    def test_serve_answers_through_a_node(self):
        self.add("a")
        ask = 'curl -sf "$OPENAI_BASE_URL/completions" -H "Authorization: Bearer $OPENAI_API_KEY" --json "$0"'
        harness = ("sh", "-c", ask, json.dumps({"prompt": "One, two,", "max_tokens": 3}))
        env = {"MUSTER_SERVER": "", "no_proxy": "127.0.0.1"}
        done = self.muster("serve", "--llm_name", self.model, *self.flags(), "--", *harness, env=env)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(json.loads(done.stdout)["usage"]["completion_tokens"], 3)
        self.assert_nothing_is_left()

    def test_nodes_are_lent_to_a_standing_pool(self):
        self.add("a"), self.add("b")
        self.start("server", "--ip", "0.0.0.0").wait_for("serving on")
        self.start("coordinator").wait_for("connected to the server")
        lender = self.start("worker", *self.flags())
        self.assertEqual(self.scores(self.begin_run(*self.job, "--share_weights", "--json")), self.local_scores())
        self.assertEqual(lender.stop(), 0)
        self.assert_nothing_is_left()

    def cards(self, name, *cards):
        return StandInCards(self.path(f"cards-{name}"), list(cards))
