"""The command `muster serve`: its flags, its harness, and what is left when it ends."""

import json
import os
import pty
import signal
import socket
import sys
import unittest
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import BOS, TEXT, Served, ServePool, add_bos_token
from tests.slurm import stand_in
from tests.support.descendants import flags_of, processes_with, programs_with
from tests.support.processes import free_port
from tests.support.waiting import eventually

# It asks for the prompts in its arguments, and prints the texts.
CLIENT = """
import json, os, sys, urllib.request
for model, prompt in zip(sys.argv[1::2], sys.argv[2::2]):
    body = json.dumps({"model": model, "messages": [{"role": "user", "content": prompt}], "max_tokens": 8}).encode()
    headers = {"Authorization": "Bearer " + os.environ["OPENAI_API_KEY"]}
    request = urllib.request.Request(os.environ["OPENAI_BASE_URL"] + "/chat/completions", body, headers)
    print(json.dumps(json.load(urllib.request.urlopen(request))["choices"][0]["message"]["content"]), flush=True)
"""
# One child leaves its session, and the other one stays.
FAMILY = ("sh", "-c", "setsid sleep 600 & sleep 600 & echo started $$; wait")


class ServeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = ServePool()
        self.addCleanup(self.pool.close)
        self.model = self.pool.model()

    def processes(self) -> list[int]:
        return programs_with(f"MUSTER_STAND_IN={self.pool.folder}")

    def assert_nothing_is_left(self) -> None:
        eventually(lambda: not processes_with(f"MUSTER_STAND_IN={self.pool.folder}"), "a process is left")


class Flags(ServeTest):
    def test_mistakes_are_named_before_anything_starts(self) -> None:
        model = ("serve", "--local", "--llm_name", self.model)
        for words, code, message in [
            (("serve", "--database", "x"), 2, "'--database'; it belongs to 'muster server'"),
            (("serve", "--port", str(self.pool.port)), 2, "run 'muster server'"),
            (("server", "--llm_name", "x", "--", "true"), 2, "'--llm_name'; it belongs to 'muster serve'"),
            ((*model, "--"), 2, "the harness's program must follow --"),
            (("serve", "--llm_name", self.model, "--slurm", "2", "--", "-p", "gpu"), 2, "--sbatch_arg"),
            ((*model, "--gen_kwargs", "num_beams=2"), 78, "'num_beams' is not supported"),
            ((*model, "--listen", "http://a"), 2, "--listen"),
            ((*model, "--response_template", "auto", "llama3"), 2, "once for each of the 1 models"),
        ]:
            done = self.pool.muster(*words)
            self.assertEqual(done.returncode, code, done.stderr)
            self.assertIn(message, done.stderr)
        done = self.pool.muster(*model, env={"MUSTER_SERVE": ""})
        self.assertEqual(done.returncode, 78, done.stderr)
        self.assertIn("[serve]", done.stderr)


class Harness(ServeTest):
    def setUp(self) -> None:
        super().setUp()
        self.pool.use_stand_in_for_ask()

    def test_only_text_prompts_get_a_bos_token_unless_the_user_chooses(self) -> None:
        for flags, is_automatic in (([], True), (["--model_args=add_bos_token=None"], False)):
            served = self.pool.serve([add_bos_token(self.model)], *flags).ready()
            self.assertEqual((served.chat("Hello").status, served.post(TEXT, {"prompt": "A"}).status), (200, 200))
            served.stop()
            chat, text = (line["requests"][0]["context"] for line in self.pool.recorded("lines")[-2:])
            self.assertEqual((BOS in chat, text), (False, BOS * is_automatic + "A"))
            self.assertEqual("--model_args=add_bos_token=False" in self.pool.recorded("arguments")[-1], is_automatic)

    def test_it_gets_its_arguments_and_variables_and_its_code_is_returned(self) -> None:
        words = ["--max-tokens", "[a,b]", "", "--", "--help", "$(x) 'é'"]
        script = "import json, os, sys; print(json.dumps([sys.argv[1:], dict(os.environ)])); sys.exit(42)"
        flags = ["--private", "--name=my run", "--model_args", "dtype=float32,enable_thinking=False"]
        env = {"OPENAI_API_KEY": "own", "http_proxy": f"http://127.0.0.1:{free_port()}", "no_proxy": "lab"}
        served = self.pool.serve([self.model], *flags, "--", sys.executable, "-c", script, *words, env=env)
        self.assertEqual(served.wait(120), 42, served.lines)
        arguments, variables = json.loads(served.printed[0])
        self.assertEqual(arguments, words)
        self.assertRegex(variables["VLLM_BASE_URL"], r"^http://127\.0\.0\.1:\d+/v1$")
        self.assertEqual((variables["OPENAI_API_KEY"], variables["no_proxy"]), ("own", "lab,127.0.0.1"))
        self.assertNotIn("OPENAI_BASE_URL", variables)
        self.assertEqual(served.count("lend it machines can read all prompts and tool output"), 1)
        (asked,) = self.pool.recorded("arguments")
        self.assertCountEqual(asked[4:], ["--private=true", "--name=my run", "--model_args=dtype=float32"])

    def test_the_summary(self) -> None:
        served = self.pool.serve([self.model]).ready()
        tools = [{"type": "function", "function": {"name": "f"}}]
        served.chat(say("<tool_call>{"), tools=tools)
        served.chat(say("long"), max_tokens=2)
        served.chat(say("<think>Hm."), response_format={"type": "json_object"})
        served.chat(say("<think>Hm."))
        served.chat("Hello", **{"\x1b[2J": 1})
        self.assertEqual(served.stop(), 130)
        self.assertEqual(
            [line.replace(self.model, "M") for line in served.lines[-5:]],
            [
                "muster: a request got the status 400: ' [2J' is not supported; remove it, "
                "or name it in --ignore_fields",
                "muster: M: 4 replies, 0 reused, 1 cut at the token limit, 1 with a malformed call, "
                "1 with only thinking, 1 retried for the required format, 1 not in the required format; "
                "fewest votes: 2",
                "muster: M: job 0123456789abcdef, https://pool.example/jobs/0123456789abcdef",
                "muster: the next run gets new samples; with --replay, "
                "it gets the earlier ones and reuses their answers",
                "muster: 1 request was refused, and 0 got an error to retry",
            ],
        )

    def test_failures_before_the_harness(self) -> None:
        marker = self.pool.path("ran")
        with socket.create_server(("127.0.0.1", 0)) as taken:
            for models, flags, code, words in [
                ([self.model], ["--listen", f"127.0.0.1:{taken.getsockname()[1]}"], 69, "with --listen"),
                ([self.model], ["--alias", "gpt-4o=other"], 2, "'other' is not served"),
                ([self.model], ["--api_key", "two words"], 2, "visible ASCII"),
                ([self.model, "lab/absent"], [], 78, "there is no model lab/absent"),
            ]:
                served = self.pool.serve(models, *flags, "--", "touch", marker)
                self.assertEqual((served.wait(120), len(served.lines)), (code, 1), served.lines)
                self.assertIn(words, served.lines[0])
        self.assertFalse(os.path.exists(marker))
        served = self.pool.serve([self.model], "--", self.pool.path("absent"))
        self.assertEqual((served.wait(120), served.count("cannot run .*absent")), (127, 1), served.lines)
        self.assert_nothing_is_left()

    def test_the_end_of_a_job_ends_the_harness(self) -> None:
        served = self.pool.serve([self.model], "--", sys.executable, "-c", CLIENT, "chat", "CRASH")
        self.assertEqual((served.wait(120), served.count("the job was cancelled")), (1, 1), served.lines)
        self.assert_nothing_is_left()

    def test_nothing_is_left_whichever_process_is_killed(self) -> None:
        for victim, code in (("harness", 137), ("endpoint", 1), ("muster", -signal.SIGKILL)):
            served = self.pool.serve([self.model], "--", *FAMILY)
            served.wait_until(lambda served=served: served.printed, "the harness has not started")
            (endpoint,) = (pid for pid in self.processes() if "muster.serve" in flags_of(pid))
            pids = {"harness": int(served.printed[0].split()[1]), "endpoint": endpoint, "muster": served.process.pid}
            os.kill(pids[victim], signal.SIGKILL)
            self.assertEqual(served.wait(120), code, served.lines)
            self.assert_nothing_is_left()

    def test_a_request_survives_the_death_of_the_renderer(self) -> None:
        served = self.pool.serve([self.model]).ready()
        (renderer,) = (pid for pid in self.processes() if "muster.serve.codec_process" in flags_of(pid))
        os.kill(renderer, signal.SIGKILL)
        eventually(lambda: not os.path.exists(f"/proc/{renderer}"), "the renderer is still there")
        self.assertIn(served.chat("Hello").status, (200, 500))
        self.assertEqual(served.chat(say("Again")).text, "Again")

    def test_the_harness_handles_ctrl_c_and_can_still_ask(self) -> None:
        script = "import signal\ntry:\n print('waiting', flush=True)\n signal.pause()\nexcept KeyboardInterrupt:\n pass"
        harness = [sys.executable, "-c", f"{script}\n{CLIENT}", "chat", say("Bye")]
        terminal, line = pty.openpty()
        self.addCleanup(os.close, terminal)
        self.addCleanup(os.close, line)
        name = os.ttyname(line)  # The leader of a session takes the first terminal that it opens.
        command = [self.pool.program, "serve", "--llm_name", self.model, "--", *harness]
        served = Served(command, env=self.pool.address(), in_child=lambda: os.open(name, os.O_RDWR))
        self.pool.runs.append(served)
        served.wait_until(lambda: served.printed, "the harness has not started")
        os.write(terminal, b"\x03")
        self.assertEqual((served.wait(120), served.printed), (0, ["waiting", '"Bye"']), served.lines)


class Local(ServeTest):
    def test_the_native_engine_serves_a_template_without_bos_as_vllm_does(self) -> None:
        harness = (sys.executable, "-c", CLIENT, "chat", "Hello")
        done = self.pool.muster("serve", "--local", "--llm_name", add_bos_token(self.model), "--", *harness)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("uses add_bos_token=False", done.stderr)
        self.assertNotIn("warning", done.stderr)

    def test_local_models_share_one_pool_and_their_runs_are_kept(self) -> None:
        models = [self.model, self.pool.model("judge")]
        harness = ["sh", "-c", '"$@"; exit 3', "sh", sys.executable, "-c", CLIENT, "chat", "A", "judge", "B"]
        runs = [self.pool.serve(models, "--local", "--name", "trial", "--", *harness)]
        self.assertEqual(runs[0].wait(300), 3, runs[0].lines)
        self.assertEqual((runs[0].count("1 reply, 0 reused"), runs[0].count("can read all prompts")), (2, 0))
        self.assert_nothing_is_left()
        self.assertEqual(runs[0].count("'muster view' shows the conversations"), 1, runs[0].lines)
        jobs = self.pool.muster("jobs", "--local").stdout
        self.assertEqual((jobs.count("trial/chat"), jobs.count("trial/judge")), (1, 1), jobs)

        runs.append(self.pool.serve(models, "--local", "--replay", "--", *harness))
        self.assertEqual((runs[1].wait(300), runs[1].count("1 reply, 1 reused")), (3, 2), runs[1].lines)
        self.assertEqual(runs[1].printed, runs[0].printed)

    def test_two_models_that_take_turns_are_loaded_once(self) -> None:
        served = self.pool.serve(
            [self.model, self.pool.model("user")], "--local", "--device=cpu", "--api_key=none"
        ).ready()
        served.wait_for("any user of this machine")
        served.key, engines = "any", []
        for turn in range(3):
            for name in ("chat", "user"):
                self.assertEqual(served.chat(f"Turn {turn}", model=name, max_tokens=2).status, 200)
            engines.append({pid for pid in self.processes() if "--fd" in flags_of(pid)})
        self.assertEqual((len(engines[0]), engines[-1]), (2, engines[0]))
        self.assertEqual(served.post("/completions", {"prompt": "A"}, Origin="null").status, 403)


class Slurm(ServeTest):
    def test_no_slurm_job_is_left(self) -> None:
        self.pool.environment |= stand_in.install(self.pool.path("slurm"))
        flags = ["--slurm", "2", "--slurm_address", "127.0.0.1", "--sbatch_arg=--cpus-per-task=2", "--"]
        harness = ["sh", "-c", '"$@"; sleep 600', "sh", sys.executable, "-c", CLIENT, "chat", "A"]
        for how, code in ((signal.SIGTERM, 130), (signal.SIGKILL, -signal.SIGKILL)):
            served = self.pool.serve([self.model], "--no_keep", *flags, *harness)
            served.wait_until(lambda served=served: served.printed, "there is no reply")
            self.assertIn("--cpus-per-task=2", Path(self.pool.path("slurm", "jobs")).read_text())
            self.assertEqual(served.stop(how), code, served.lines)
            self.assertEqual(served.count("fewest votes: 2"), 1, served.lines)
            self.assert_nothing_is_left()


if __name__ == "__main__":
    unittest.main()
