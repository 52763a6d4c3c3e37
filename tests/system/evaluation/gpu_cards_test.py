"""A worker with several stand-in cards: which engine computes where, and what happens when one fails."""
# ctest: LABELS long

import json
import os
import subprocess
import unittest
from pathlib import Path
from typing import Any

from tests.support.evaluation import score_command
from tests.support.processes import free_port
from tests.support.programs import NEOX
from tests.support.stand_in_cards import BATCH_TEXTS, FREE_BYTES, Card, StandInCards, items_text
from tests.support.stand_in_driver import NAME, NO_DEVICE, make_driver
from tests.support.status import metrics
from tests.support.test_cases import PoolTest
from tests.support.waiting import eventually

# A job waits for --quorum_wait before it takes values from another numeric class.
JOB = ("--llm_name", NEOX, "--redundancy", "1", "--quorum_wait", "1")
WORKING_BYTES = 1_500_000_000


def is_running(pid: str) -> bool:
    try:
        return bool(Path("/proc", pid, "cmdline").read_bytes())
    except OSError:
        return False


class Cards(PoolTest):
    def lend(self, cards: list[Card], *flags: str) -> None:
        self.cards = StandInCards(self.path("cards"), cards, step_seconds=0.002)
        self.start_pool([["--role", "storage"], flags], env=self.cards.env)

    def ask(self, count: int, **shape: Any) -> str:
        """Returns the job's note."""
        done = self.muster("ask", "--json", *JOB, typed=items_text(count, **shape))
        self.assertEqual(done.returncode, 0, done.stderr)
        return str(json.loads(done.stdout.splitlines()[-1])["note"])

    def machine(self) -> Any:
        machines = json.loads(self.muster("status", "--json").stdout)["machines"]
        return next(machine for machine in machines if machine["role"] == "auto")

    def test_every_usable_card_works_and_vllm_generates(self) -> None:
        good: Card = {"waits_for": 3}
        self.lend([good, {"problem": "it is too old"}, good, {"free_bytes": 1000}, good])
        self.workers[1].wait_for(f"computing on 3 x {NAME} .24.0 GB free.")
        status = self.muster("status").stdout
        for words in ("GPU 24.0 GB", "cannot use GPU 1: it is too old", "GPU 3: less than 1.5 GB is free"):
            self.assertIn(words, status)
        self.assertEqual(self.ask(6, generates=True), "")
        self.assertCountEqual(self.cards.take_work(), ["vllm 0", "vllm 2", "vllm 4"])
        self.assertEqual(self.ask(60, per_prompt=20), "")
        prompts = {place: len(set(prompts)) for place, prompts in self.cards.take_work().items()}
        self.assertEqual(prompts, {"transformers 0": 1, "transformers 2": 1, "transformers 4": 1})
        grandchild = (self.cards.folder / "grandchild").read_text()
        eventually(lambda: not is_running(grandchild), "a child of the ended engine still runs")

    def test_compiled_kernels_count_in_the_disk_limit(self) -> None:
        self.lend([{}], "--disk", "50MB")
        downloads = Path(self.workers[1].state, "downloads")
        self.ask(1, generates=True)
        self.assertEqual(len(list(downloads.glob("*/compiled"))), 1)
        self.ask(1)
        self.assertEqual(list(downloads.glob("*/compiled")), [])

    def test_long_texts_use_every_card_and_each_stays_on_one(self) -> None:
        self.lend([{"waits_for": 3}] * 3)
        self.ask(9, generates=True, max_tokens=9000)
        segments = [sorted(map(prompts.count, set(prompts))) for prompts in self.cards.take_work().values()]
        self.assertEqual(segments, [[3, 3, 3]] * 3)

    def test_samples_share_a_card_until_its_batch_is_full(self) -> None:
        self.lend([{}] * 2)
        question = Path(self.path("question.jsonl"))
        for cards in (1, 2):
            question.write_text(json.dumps({"question": f"{cards}?", "answer": "a"}) + "\n")
            samples = ("--repeats", str(cards * BATCH_TEXTS), "--gen_kwargs", "do_sample=true,temperature=1")
            done = self.muster("run", *JOB, "--tasks", str(question), *samples)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertEqual(len(self.cards.take_work()), cards)

    def test_progress_and_metrics_show_full_batches(self) -> None:
        port = free_port()
        self.cards = StandInCards(self.path("cards"), [{}] * 2, step_seconds=0.05)
        self.start_pool([["--role", "storage"], ["--status_port", str(port)]], env=self.cards.env)
        questions = Path(self.path("questions.jsonl"))
        questions.write_text("".join(json.dumps({"question": f"{n}?", "answer": "a"}) + "\n" for n in range(5000)))
        run = self.begin_run(*JOB, "--tasks", str(questions), "--json")
        full = {"phase": "computing", "running_texts": 2 * BATCH_TEXTS, "max_texts": 2 * BATCH_TEXTS}

        def shows_full_batches() -> bool:
            lines = map(json.loads, list(run.printed))
            return any(line.items() >= full.items() and line["tokens_per_second"] > 0 for line in lines)

        run.wait_until(shows_full_batches, "the batches were never full")
        shown = metrics(port)
        self.assertEqual(shown["muster_max_texts"], 2 * BATCH_TEXTS)
        self.assertGreater(shown["muster_generated_tokens_total"], 0)

    def test_a_text_beyond_the_cache_spreads_the_model(self) -> None:
        self.lend([{"room_tokens": 5000}] * 2)
        self.assertRegex(self.ask(2, generates=True, max_tokens=9000), "uses vllm on 2 GPUs after .*no room")
        self.assertIn("vllm 0,1", self.cards.take_work())

    def test_a_tight_cache_is_reported_before_a_text_exceeds_it(self) -> None:
        self.lend([{"room_tokens": 8500}])
        self.assertEqual(self.ask(1, generates=True), "")
        self.assertIn("max_length=8500", self.ask(1, generates=True, max_tokens=9000))

    def test_a_spare_card_replaces_a_failed_one(self) -> None:
        self.lend([{"failing_engines": ["vllm", "transformers"]}, {}], "--memory", "4GB")
        self.ask(2)
        self.assertCountEqual(self.cards.take_work(), ["transformers 1"])

    def test_every_failed_card_is_named(self) -> None:
        bad: Card = {"failing_engines": ["transformers"]}
        self.lend([bad, {"waits_for": 2}, {"fault": "lost"}, bad])
        self.assertRegex(self.ask(20), "GPU 0,2,3 failed .GPU 0,3: the self-check .*; GPU 2: the card is lost")
        self.workers[1].wait_for("GPU 2 failed: no such device")

    def test_cards_are_numbered_as_in_nvidia_smi_unless_the_user_chose_some(self) -> None:
        env = os.environ | StandInCards(self.path("cards"), [{}]).env
        env = {name: value for name, value in env.items() if not name.startswith("CUDA_")}
        for device, chosen, order in (
            ("cuda", {}, "PCI_BUS_ID"),
            ("cuda:0", {}, None),
            ("cuda", {"CUDA_VISIBLE_DEVICES": "0"}, None),
            ("cuda", {"CUDA_DEVICE_ORDER": "FASTEST_FIRST"}, "FASTEST_FIRST"),
        ):
            command = score_command(NEOX, "/dev/null", "/dev/null", "--device", device)
            self.assertEqual(json.loads(subprocess.check_output(command, env=env | chosen))["order"], order)

    def test_a_larger_model_is_spread(self) -> None:
        self.lend([{"free_bytes": WORKING_BYTES + self.weight_bytes() * 3 // 4, "waits_for": 2}] * 5)
        self.ask(8)
        self.assertCountEqual(self.cards.take_work(), ["transformers 0,1", "transformers 2,3"])

    def weight_bytes(self) -> int:
        info = subprocess.check_output([self.program + "-engine", "info", "--model", NEOX])
        return 4 * int(json.loads(info)["parameters"])

    def test_a_model_that_fits_no_card_runs_on_the_cpu_with_a_note(self) -> None:
        self.lend([{"free_bytes": WORKING_BYTES + 1000}])
        self.assertRegex(self.ask(2), "uses native on the CPU .it needs .* of GPU memory")

    def test_a_local_run_reports_unused_cards_at_the_start_and_below_the_table(self) -> None:
        cards = StandInCards(self.path("cards"), [{"problem": "the driver is too old"}])
        job = ("--llm_name", NEOX, "--tasks", "tinyHellaswag", "--limit", "1", "--num_fewshot", "0")
        done = self.muster("run", "--local", *job, env=cards.env)
        self.assertEqual(done.returncode, 0, done.stderr)
        reason = "cannot use GPU 0: the driver is too old"
        self.assertIn(reason, done.stderr)
        self.assertRegex(" ".join(done.stdout.split()), f"tinyHellaswag.*uses native on the CPU .*{reason}")

    def test_gpu_memory_utilization_reaches_a_local_vllm_engine(self) -> None:
        cards, seen = StandInCards(self.path("cards"), [{}]), Path(self.path("seen"))
        engine = Path(cards.env["MUSTER_VLLM_ENGINE"])
        report = f'echo "$1 $MUSTER_GPU_MEMORY_UTILIZATION" >> {seen}\nexec'
        engine.write_text(engine.read_text().replace("exec", report, 1))
        (questions := Path(self.path("q.csv"))).write_text("question,answer\nWho?,Ada\n")
        model = ("--model", "vllm", "--model_args", f"pretrained={NEOX},gpu_memory_utilization=0.6")
        done = self.muster("run", "--local", *model, "--tasks", str(questions), env=cards.env)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("no effect", done.stderr)
        self.assertLessEqual({"cards 0.6", "serve 0.6"}, set(seen.read_text().splitlines()))

    def test_only_a_local_runs_engine_is_told_that_nobody_checks_it(self) -> None:
        self.lend([{}])
        program, log = Path(self.cards.env["MUSTER_TRANSFORMERS_ENGINE"]), Path(self.path("told"))
        logging = f'[ "$1" != serve ] || echo "${{MUSTER_NO_CROSS_CHECK:-0}}" >> {log}\nexec'
        Path(self.write("logging", program.read_text().replace("exec", logging, 1))).chmod(0o755)
        os.replace(self.path("logging"), program)
        self.ask(1)
        done = self.muster("ask", "--local", "--llm_name", NEOX, typed=items_text(1), env=self.cards.env)
        self.assertEqual((done.returncode, log.read_text().split()), (0, ["0", "1"]), done.stderr)

    def test_a_device_number_counts_the_visible_cards(self) -> None:
        cards = StandInCards(self.path("cards"), [{}] * 4)
        env = cards.env | {"CUDA_VISIBLE_DEVICES": "2,3"}
        self.start_pool([["--role", "storage"], ["--device", "cuda:1"]], env=env)
        self.ask(4)
        self.assertCountEqual(cards.take_work(), ["transformers 3"])
        command = score_command(NEOX, "/dev/null", "/dev/null", "--device", "cuda:1")
        seen = json.loads(subprocess.check_output(command, env=os.environ | env))
        self.assertEqual(seen["visible"], "3")
        self.assertIn("cuda", seen["flags"])
        for device in ("cuda:2", "cuda:", "cuda:-1", "cuda:1x", "cuda:99999999999", "mps"):
            self.assert_fails(self.muster("worker", "--device", device, env=env), 2, f"{device} is not")

    def test_a_failed_self_check_leads_to_the_next_engine(self) -> None:
        self.lend([{"failing_engines": ["vllm"]}])
        fallback = "transformers on 1 GPU after vllm on GPU 0 failed"
        self.assertIn(f"{fallback} (the self-check failed", self.ask(2, generates=True))
        self.assertCountEqual(self.cards.take_work(), ["transformers 0"])
        eventually(lambda: self.machine()["notice"].endswith(fallback), "the status shows no fallback")

    def test_the_items_of_a_lost_card_go_to_the_others(self) -> None:
        self.lend([{"waits_for": 2}, {"fault": "lost"}])
        self.assertIn("transformers on GPU 1 failed (the card is lost)", self.ask(20))
        self.assertCountEqual(self.cards.take_work(), ["transformers 0"])

    def test_the_items_of_the_last_card_go_to_the_cpu(self) -> None:
        self.lend([{"fault": "lost"}])
        self.assertIn("uses native on the CPU after transformers on GPU 0 failed (the card is lost)", self.ask(4))

    def test_a_card_that_ran_out_of_memory_once_continues(self) -> None:
        self.lend([{"fault": "memory once"}])
        self.assertIn("out of memory", self.ask(4))
        self.assertCountEqual(self.cards.take_work(), ["transformers 0"])

    def test_with_device_cuda_the_items_go_to_another_machine(self) -> None:
        self.lend([{"fault": "memory"}], "--device", "cuda", "--engine", "transformers")
        run = self.begin_run(*JOB, "--tasks", "tinyHellaswag", "--limit", "2")
        self.coordinator.wait_for("failed on .*: out of memory")
        self.start("worker", "--role", "compute")
        self.assertEqual(run.wait(), 0, "\n".join(run.lines))
        self.assertTrue(self.workers[1].alive())

    def test_a_waiting_job_starts_when_the_driver_appears_and_memory_is_free(self) -> None:
        cards = StandInCards(self.path("cards"), [{"free_bytes": 0}])
        make_driver(str(cards.folder), init=NO_DEVICE)
        self.start_pool([["--role", "storage"], ["--device", "cuda"]], env=cards.env | {"MUSTER_GPU_CHECK": "1s"})
        self.assertIn("shows no GPU", self.machine()["notice"])
        run = self.begin_run(*JOB, "--tasks", "tinyHellaswag", "--limit", "2")
        make_driver(str(cards.folder))
        self.workers[1].wait_for("less than 1.5 GB is free")
        cards.set_cards([{}])
        self.assertEqual(run.wait(), 0, "\n".join(run.lines))
        self.assertEqual(self.machine()["gpu_memory_bytes"], FREE_BYTES)


if __name__ == "__main__":
    unittest.main()
