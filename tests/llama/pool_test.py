"""The pool's side of the llama engine: which arithmetic a job gets, and which machines and cards compute it."""

import json
import os
import shlex
import shutil
import signal
import unittest
from pathlib import Path

from tests.llama.models import quantize, write_model
from tests.support.descendants import flags_of, processes_with
from tests.support.programs import WITH_LLAMA
from tests.support.stand_in_driver import NO_DEVICE, make_driver
from tests.support.stand_in_engine import PROGRAM, StandInEngine
from tests.support.test_cases import HubPoolTest
from tests.support.waiting import eventually

REQUESTS = [
    {"kind": "loglikelihood", "context": "The cat", "continuation": " sat"},
    {"kind": "generate_until", "context": "The cat", "max_tokens": 16},
]


class PackedPool(HubPoolTest):
    reuse = True

    def setUp(self):
        super().setUp()
        self.model = str(quantize(write_model(self.path("f32.gguf")), self.path("m-Q8_0.gguf"), "Q8_0"))

    def lend(self, *flags, env, program=None):
        worker = self.start("worker", "--role=compute", "--threads=1", *flags, env=self.env | env, program=program)
        self.workers.append(worker)
        self.server.wait_for("worker .* joined", len(self.workers))
        return worker

    def with_stand_ins(self):
        """A copy of muster whose engines compute nothing, and the environment that it needs."""
        folder = Path(self.path("bin"))
        folder.mkdir()
        self.script("muster-engine", f'echo "$MUSTER_LLAMA_CARDS" >> "$0.cards"; exec {shlex.quote(str(PROGRAM))} "$@"')
        return shutil.copy2(self.program, folder), StandInEngine(self.path("engine")).env

    def script(self, name, line):
        Path(self.path("bin", name)).write_text(f"#!/bin/sh\n{line}\n")
        os.chmod(self.path("bin", name), 0o755)

    def ask(self, *flags):
        """The dtype, the votes and reuse of the answers, and the messages."""
        items = (json.dumps({"task": one["kind"], "doc_id": 0, "requests": [one]}) for one in REQUESTS)
        done = self.muster("ask", "--llm_name", self.model, "--json", *flags, typed="\n".join(items))
        self.assertEqual(done.returncode, 0, done.stderr)
        events = [json.loads(line) for line in done.stdout.splitlines()]
        answers = {(one["votes"], one["reused"]) for one in events if one["type"] == "answer"}
        return events[-1]["model"]["dtype"], answers, done.stderr

    def gguf_check(self, env, *flags):
        checks = json.loads(self.muster("doctor", "--json", *flags, env=env).stdout)["checks"]
        return next(f"{one['status']}: {one['detail']}: {one['fix']}" for one in checks if one["name"] == "gguf")

    def test_a_file_is_expanded_until_a_worker_has_the_engine(self):
        self.start_pool([["--role=storage"]] * 2)
        program, env = self.with_stand_ins()
        self.lend(program=program, env=env | {"MUSTER_TRANSFORMERS_ENGINE": str(PROGRAM)})
        dtype, _, said = self.ask("--redundancy=1")
        self.assertEqual(dtype, "float32")
        self.assertIn("no worker has the llama engine", said)

        for _ in range(2):
            self.lend(env=WITH_LLAMA | {"LLAMA_LENDER": self.folder})
        self.assertEqual(self.ask("--redundancy=1")[:2], ("packed", {(1, False)}))
        self.assertEqual(self.ask("--redundancy=2", "--force")[:2], ("packed", {(2, False)}))
        self.assertEqual(self.ask("--redundancy=1", "--model_args=dtype=float32")[0], "float32")

        engines = [pid for pid in processes_with("LLAMA_LENDER=" + self.folder) if "serve" in flags_of(pid)]
        self.assertEqual(len(engines), 2)
        os.kill(engines[0], signal.SIGKILL)
        Path(self.path("quiz.jsonl")).write_text('{"question": "2 + 2?", "choices": ["4", "five"], "answer": 0}\n')
        done = self.muster("run", "--llm_name", self.model, "--tasks", self.path("quiz.jsonl"), "--redundancy=2")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("llama.cpp computed", done.stdout + done.stderr)
        self.assertTrue(all(worker.alive() for worker in self.workers))

    def test_a_file_that_does_not_fit_is_not_downloaded(self):
        self.hub.others["lab/gguf"] = {"m-Q8_0.gguf": Path(self.model).read_bytes()}
        self.start_pool([["--role=storage"]] * 2, env=self.env)
        self.lend("--memory=1GB", env=WITH_LLAMA)
        run = self.begin_run("--llm_name", "lab/gguf:Q8_0", "--tasks", "tinyHellaswag", "--limit", "1")
        run.wait_for("will be expanded")
        self.lend("--memory=1500500KB", env=WITH_LLAMA)
        run = self.begin_run("--llm_name", "lab/gguf:Q8_0", "--tasks", "tinyHellaswag", "--limit", "1")
        run.wait_for("needs 1.5 GB of memory")
        self.assertEqual(list(Path(self.path("hf")).rglob("*.gguf")), [])

    def test_a_repository_with_one_model_needs_no_tag(self):
        files = {"m-Q8_0.gguf": Path(self.model).read_bytes(), "mmproj-F16.gguf": b"projector"}
        self.hub.others |= {"lab/One-GGUF": files, "lab/Two-GGUF": files | {"m-Q4_0.gguf": b"other"}}
        self.start_pool([["--role=storage"]] * 2, env=self.env)
        self.lend(env=WITH_LLAMA)
        flags = ("--tasks", "tinyHellaswag", "--limit", "1", "--redundancy=1")
        plain, tagged = (
            self.run_job(*flags, model=name, env=self.env)[0]["job"] for name in ("lab/One-GGUF", "lab/One-GGUF:Q8_0")
        )
        self.assertEqual(plain, tagged)
        self.assert_fails(self.muster("run", "--llm_name", "lab/Two-GGUF", *flags, env=self.env), 78, "choose a file")

    def test_a_file_that_crashes_the_load_fails_the_job_and_not_the_worker(self):
        self.start_pool([["--role=storage"]] * 2)
        program, _ = self.with_stand_ins()
        shutil.copy2(self.program + "-engine-llama", self.path("bin"))
        self.script("muster-engine", 'echo start >> "$0.starts"; ulimit -c 0; kill -SEGV $$')
        worker = self.lend(program=program, env=WITH_LLAMA)
        done = self.run_tiny(self.model, "--redundancy=1")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("llama.cpp crashed while it loaded the file", done.stderr)
        self.assertEqual(Path(self.path("bin", "muster-engine.starts")).read_text(), "start\n")
        self.assertTrue(worker.alive())

    def test_a_library_for_another_processor_is_named(self):
        self.start_pool([["--role=storage"]] * 2)
        program, _ = self.with_stand_ins()
        shutil.copy2(self.program + "-engine-llama", self.path("bin"))
        self.script("muster-engine", "ulimit -c 0; kill -ILL $$")
        worker = self.lend(program=program, env=WITH_LLAMA)
        self.begin_run("--llm_name", self.model, "--tasks", "tinyHellaswag", "--limit", "1", "--redundancy=1")
        worker.wait_for("compiled for another processor")

    @unittest.skipIf(os.path.exists("/dev/kfd"), "this machine has AMD's driver")
    def test_a_vulkan_backend_without_cards_warns_only_if_a_card_is_expected(self):
        self.start_pool([], coordinator=False)
        self.program, env = self.with_stand_ins()
        env = env | {"MUSTER_LLAMA_LIBRARY": self.path("bin"), "LD_LIBRARY_PATH": self.path("bin")}
        for name in ("libllama.so", "libggml-vulkan.so"):
            Path(self.path("bin", name)).touch()
        listed = {"backends": ["Vulkan", "CPU"], "confinement": ["Landlock"], "cards": []}
        self.script("muster-engine-llama", "echo " + shlex.quote(json.dumps(listed)))
        for driver, device, expected in (
            ({"init": NO_DEVICE}, "auto", ("ok", "ok")),
            ({"init": NO_DEVICE}, "cuda", ("failed", "warning")),
            ({}, "auto", ("warning", "warning")),
        ):
            with self.subTest(driver=driver, device=device):
                make_driver(self.path("bin"), **driver)
                report = json.loads(self.muster("doctor", "--json", "--device", device, env=env).stdout)
                checks = {one["name"]: one for one in report["checks"]}
                self.assertEqual((checks["gpu"]["status"], checks["gguf"]["status"]), expected)
                self.assertIn("/dev/dri", checks["gguf"]["fix"])

    def test_vulkan_cards_need_no_other_driver_or_engine(self):
        self.start_pool([["--role=storage"]] * 2)
        self.assertRegex(self.gguf_check(WITH_LLAMA), "backends: .*CPU.*confinement")
        self.assertRegex(self.gguf_check({}, "--engine=llama"), "^failed: .*not installed")
        self.program, env = self.with_stand_ins()
        env = env | {"MUSTER_LLAMA_LIBRARY": self.path("bin")}
        for name in ("libllama.so", "libggml-vulkan.so"):
            Path(self.path("bin", name)).touch()
        self.script("muster-engine-llama", "exit 1")
        self.lend(env=env).wait_for("the llama engine does not run")

        cards = [{"name": "Radeon", "backend": "Vulkan", "free_bytes": gigabytes * 10**9} for gigabytes in (8, 1, 12)]
        listed = {"backends": ["Vulkan", "CPU"], "confinement": ["Landlock"], "cards": cards}
        self.script("muster-engine-llama", "echo " + shlex.quote(json.dumps(listed)))
        self.assertRegex(self.gguf_check(env), r"^ok: .*Vulkan.*Radeon \(8.0 GB free\).*GPU 0 agrees.*GPU 2 agrees")
        self.assertRegex(self.gguf_check(env, "--device=cuda:0"), "^warning: .*GGML_VK_VISIBLE_DEVICES")
        self.lend(env=env).wait_for("computing on 2 x Radeon")
        self.assertEqual(self.ask("--redundancy=1")[0], "packed")
        given = Path(self.path("bin", "muster-engine.cards"))
        eventually(lambda: set(given.read_text().split()) == {"0", "2"}, "a usable card has no engine")

    def test_the_doctor_tests_the_cards_that_a_worker_would_use(self):
        self.start_pool([], coordinator=False)
        self.program, env = self.with_stand_ins()
        env = env | {"MUSTER_LLAMA_LIBRARY": self.path("bin")}
        for name in ("libllama.so", "libggml-vulkan.so"):
            Path(self.path("bin", name)).touch()

        def with_card(check="true", **card):
            cards = [{"name": "GPU", "backend": "CUDA", "free_bytes": 8 * 10**9} | card]
            listed = json.dumps({"backends": ["CUDA", "Vulkan", "CPU"], "confinement": ["Landlock"], "cards": cards})
            self.script(
                "muster-engine-llama", f'if [ "$1" = cards ]; then echo {shlex.quote(listed)}; else {check}; fi'
            )

        with_card()
        self.assertRegex(self.gguf_check(env, "--device=cuda:0"), "^ok: .*GPU 0 agrees with the CPU")
        with_card("echo noise >&2; echo mkdir failed >&2; exit 1")
        self.assertRegex(self.gguf_check(env), "^warning: .*GPU 0 does not compute: .* code 1: mkdir failed; update")
        self.assertRegex(self.gguf_check(env, "--device=cuda"), "^failed: ")
        with_card(is_integrated=True)
        self.assertRegex(self.gguf_check(env), "^ok: .*integrated GPU, pass --device cuda")
        self.assertRegex(self.gguf_check(env, "--device=cuda"), "^ok: .*GPU 0 agrees")


if __name__ == "__main__":
    unittest.main()
