"""A served model's run: what is sent, how replies are read, and what is kept and reused."""

import json
import shlex
import signal
import subprocess
import sys
import threading
import unittest

from tests.served.mock_server import Chat, MockServer, Reply, error, event, stream
from tests.served.support import ServedTest, adds, sum_of, write_sums
from tests.support.programs import BIN, MUSTER, ROOT
from tests.support.waiting import eventually

ACCURACY = "muster_acc,number"


class Runs(ServedTest):
    def test_a_run_is_kept_and_can_be_compared_gated_and_graded(self) -> None:
        good, bad = self.serve(), self.serve(lambda chat: stream("<b>no</b>\x1b[J"))
        files = ["--output_path", "out", "--log_samples"]
        results = self.results(good.url + "/chat/completions", "--name", "today", *files, args="num_concurrent=4")
        self.assertEqual(results["results"]["sums"][ACCURACY], 1)
        self.assertEqual(results["config"]["model"], "local-chat-completions")
        self.assertEqual(
            results["muster"]["served"]["tokens"], {"sums": {"prompt": 60, "generated": 6, "uncounted_answers": 0}}
        )
        self.assertIn(f"served by {good.url}; muster has not checked these answers", results["notes"])
        self.assertIn("Tokens: 60 in prompts, 6 generated.", results["notes"])
        self.assertEqual([line["filtered_resps"] for line in self.samples("out")], [[f"10{n}"] for n in range(6)])
        body = good.chats[0].body
        self.assertEqual((body["model"], body["temperature"], body["max_tokens"]), ("mock", 0, 1024))
        self.assertEqual([one["role"] for one in body["messages"]], ["user"])
        self.assertNotIn("stop", body)
        self.assertIsNone(good.chats[0].authorization)

        self.run_on(bad.url, "--name", "tuned")
        compared = self.muster("compare", "today", "tuned", "--max_drop", "0.1", "--show", "changed", code=1)
        self.assertIn("mock (served)", compared.stdout)
        self.assertIn("<b>no</b>", compared.stdout)
        self.assertNotIn("\x1b", compared.stdout)
        self.assertIn("1.0000", self.muster("score", "today", "--scorer", "contains").stdout)

    def test_a_larger_subset_asks_only_its_new_questions(self) -> None:
        server = self.serve()
        for count in (2, 5):
            results = self.results(server.url, "--subset", str(count), args="revision=one")
            self.assertEqual(len(server.chats), count)
        self.assertIn("sums: 5 random of 6 questions; with 95% confidence", results["notes"])
        self.assertIn("use --subset N", self.run_on(server.url, "--limit", "2").stderr)

    def test_no_keep_leaves_nothing(self) -> None:
        self.assertIn("1.0000", self.run_on(self.serve().url, "--no_keep").stdout)
        self.assertEqual([file for file in (self.folder / "state").rglob("*") if file.is_file()], [])

    def test_examples_variants_and_repeats_apply(self) -> None:
        server = self.serve(lambda chat: stream(f"{chat.body['seed']} and so {sum_of(chat)}"))
        varied = ["--vary", "system_instruction=Be brief.", "--vary", "system_instruction=Be kind."]
        sampled = ["--repeats", "3", "--gen_kwargs", "temperature=0.7", "--num_fewshot", "1", "--limit", "2"]
        done = self.run_on(server.url, *varied, *sampled)
        self.assertIn("Be kind.", done.stdout)
        self.assertEqual(len(server.chats), 12)
        for chat in server.chats:
            self.assertEqual([one["role"] for one in chat.body["messages"]], ["system", "user", "assistant", "user"])
            self.assertEqual(chat.body["temperature"], 0.7)
        seeds = {chat.body["seed"] for chat in server.chats}
        self.assertEqual(len(seeds), 12)
        self.assertTrue(all(0 <= seed < 2**31 for seed in seeds))
        self.assertNotIn("are equal", done.stdout)
        self.assertIn("all samples of each document are equal", self.results(self.serve().url, *sampled)["notes"])

    def test_stop_strings_apply_to_the_answer_in_each_form_of_reasoning(self) -> None:
        thought = "Question: is it 1?"

        def answer(chat: Chat) -> Reply:
            text = f"{sum_of(chat)} Question: 2"
            return [
                stream({"reasoning": thought}, text),
                stream({"reasoning_content": thought}, text),
                stream("<think>", thought, "</think>\n", text),
                stream(thought, "</think>", text),
                stream({"reasoning": "100 + 4 = 104"}),
                stream("It may be 105", finish_reason="length"),
            ][int(sum_of(chat)) - 100]

        flags = ["--gen_kwargs", '{"until": ["Question:"]}', "--output_path", "out", "--log_samples"]
        server = self.serve(answer)
        results = self.results(server.url, *flags)
        answers = [line["filtered_resps"][0].strip() for line in self.samples("out")]
        self.assertEqual(answers, ["100", "101", "102", "103", "", ""])
        self.assertEqual(results["muster"]["unfinished_thinking"], {"sums": 2})
        self.assertEqual(results["muster"]["misses"]["sums"]["unfinished_thinking"], 2)
        self.assertEqual(len(server.chats), 6)

    def test_a_stop_string_ends_the_request(self) -> None:
        def answer(chat: Chat) -> Reply:
            if sum_of(chat) == "100":
                return adds(chat)
            return Reply(server.stalled(event({"content": sum_of(chat) + " ST"}), event({"content": "OP 1"})))

        server = self.serve(answer)
        results = self.results(server.url, "--gen_kwargs", '{"until": ["STOP"]}')
        self.assertEqual(results["results"]["sums"][ACCURACY], 1)
        self.assertIn("not counting 5 answers", results["notes"])

    def test_choices_are_asked_with_letters(self) -> None:
        files = {
            "letters.csv": "question,A,B,C,answer\nWhich?,4,0,A and B only,C\n",
            "texts.csv": "system,question,A,B,C,answer\nBe brief.,Which?,4,0,A and B only,A and B only\n",
            "lists.jsonl": '{"question": "Which?", "choices": ["4", "0", "A and B only"], "answer": "C"}\n',
        }
        for name, content in files.items():
            (self.folder / name).write_text(content)
        for reply, score in (("C. A and B only", 1), ("The correct answer is:\n\n**C. A and B only**", 1), ("B. 0", 0)):
            server = self.serve(lambda _, text=reply: stream(text))
            results = self.results(server.url, "--tasks", ",".join(files))
            self.assertEqual([one["muster_acc,letter"] for one in results["results"].values()], [score] * 3)
            self.assertIn("the choices were generated as letters", results["notes"])
            asked = {chat.question for chat in server.chats}
            self.assertEqual(asked, {"Which?\nA. 4\nB. 0\nC. A and B only\nAnswer with the letter."})
        self.assertIn("needs log-likelihoods", self.run_on(server.url, "--tasks", "kl_divergence", code=78).stderr)

    def test_a_stop_string_before_the_answer_is_named(self) -> None:
        server = self.serve(lambda chat: stream(f"The sum is:\n\n**{sum_of(chat)}**"))
        notes = self.results(server.url, "--gen_kwargs", '{"until": ["\\n"]}')["notes"]
        advice = notes.split('the stop string "\\n" ended 6 of 6 texts before any answer; ')[1].split(" removes")[0]
        self.assertEqual(self.results(server.url, *shlex.split(advice))["results"]["sums"][ACCURACY], 1)

    def test_an_invented_turn_needs_no_higher_limit(self) -> None:
        turn = "\nuser\nAnd 5 + 6?\nassistant\n11"
        server = self.serve(lambda chat: stream(sum_of(chat) + turn, finish_reason="length"))
        results = self.results(server.url)
        self.assertEqual(results["results"]["sums"][ACCURACY], 1)
        self.assertIn("does not end its turn: 6 of 6", results["notes"])
        self.assertNotIn("max_gen_toks=N", json.dumps(results))

    def test_python(self) -> None:
        script = (
            "import muster, sys\n"
            "result = muster.run('mock', 'sums.jsonl', backend='local-chat-completions', quiet=True,\n"
            "                    model_args={'base_url': sys.argv[1], 'num_concurrent': 2})\n"
            "print([row['response'] for row in result.answers()])"
        )
        variables = self.environment | {"PYTHONPATH": str(ROOT / "python"), "MUSTER_BIN": BIN}
        command = [sys.executable, "-c", script, self.serve().url]
        printed = subprocess.check_output(command, cwd=self.folder, env=variables, text=True, timeout=120)
        self.assertEqual(printed.strip(), str([f"10{number}" for number in range(6)]))


class Reuse(ServedTest):
    def test_only_a_known_version_is_reused(self) -> None:
        server = self.serve()

        def asked(*words: str, args: str = "") -> int:
            server.chats.clear()
            self.assertIn("1.0000", self.run_on(server.url, *words, args=args).stdout)
            return len(server.chats)

        self.assertEqual([asked(), asked()], [6, 6])
        self.assertEqual(asked("--limit", "4", args="revision=a"), 4)
        self.assertEqual(asked(args="revision=a"), 2)
        self.assertEqual(asked("--name", "again", args="revision=a,num_concurrent=2"), 0)
        self.muster("results", "again")
        self.assertEqual(asked("--force", args="revision=a"), 6)
        self.assertEqual(asked(args="revision=a,enable_thinking=False"), 6)
        self.assertEqual(asked(args="revision=b"), 6)

    def test_ollamas_digest_is_a_version(self) -> None:
        def answer(chat: Chat) -> Reply:
            line = {"model": "mock", "message": {"content": sum_of(chat)}, "done": True, "done_reason": "stop"}
            return Reply([json.dumps(line) + "\n"])

        server = self.serve(answer)
        server.pages["/api/version"] = {"version": "0.24.0"}
        for digest, total in (("aa", 6), ("aa", 6), ("bb", 12)):
            server.pages["/api/tags"] = {"models": [{"name": "mock:latest", "digest": digest}]}
            self.run_on(server.url)
            self.assertEqual(len(server.chats), total)
        self.assertEqual((server.chats[0].body["truncate"], server.chats[0].body["shift"]), (False, False))

    def stop_after_ten_answers(self, how: signal.Signals) -> tuple[MockServer, list[str]]:
        write_sums(self.folder / "sums.jsonl", 20)
        free, is_stopped = threading.Semaphore(10), threading.Event()

        def answer(chat: Chat) -> Reply:
            return adds(chat) if is_stopped.is_set() or free.acquire(blocking=False) else Reply(server.stalled())

        server = self.serve(answer)
        words = self.run_words(server.url, args="num_concurrent=4")
        with subprocess.Popen([MUSTER, *words], cwd=self.folder, env=self.environment) as process:
            try:
                eventually(lambda: len(server.chats) == 14, "the four slots are not in use")
            finally:
                process.send_signal(how)
        is_stopped.set()
        return server, words

    def test_after_a_kill_only_the_requests_in_flight_are_repeated(self) -> None:
        server, words = self.stop_after_ten_answers(signal.SIGKILL)
        done = self.muster(*words)
        self.assertEqual(len(server.chats), 20 + 4)
        self.assertRegex(done.stderr, r"warning: resumed with 10 answers from up to \d+ min ago")
        self.assertIn("Tokens: 200 in prompts", done.stdout)
        self.assertEqual(list((self.folder / "state").rglob("replies.jsonl")), [])

    def test_an_interrupted_run_is_listed(self) -> None:
        server, words = self.stop_after_ten_answers(signal.SIGTERM)
        self.assertIn("10 of 20 answers are kept", self.muster("jobs", "--json").stdout)
        self.muster(*words)
        self.assertEqual(len(server.chats), 20 + 4)

    def test_exhausted_credit_stops_a_sweep_that_then_resumes(self) -> None:
        credit = threading.Semaphore(8)
        refusal = error(429, "You exceeded your current quota", type="insufficient_quota", code="insufficient_quota")
        server = self.serve(lambda chat: adds(chat) if credit.acquire(blocking=False) else refusal)
        varied = [word for shots in "012" for word in ("--vary", f"num_fewshot={shots}")]
        self.assertIn("the credit is exhausted", self.run_on(server.url, *varied, code=75).stderr)
        self.assertEqual(len(server.chats), 8 + 1)
        credit.release(100)
        self.run_on(server.url, *varied)
        self.assertEqual(len(server.chats), 18 + 1)

    def test_another_model_behind_the_name_stops_the_run(self) -> None:
        server = self.serve(lambda chat: stream("1", model="old" if len(server.chats) < 3 else "new"))
        self.assertIn("has changed from 'old' to 'new'", self.run_on(server.url, code=1).stderr)


if __name__ == "__main__":
    unittest.main()
