"""inspect_ai and lm-eval, unchanged, on a pool with scripted engines."""

import json
import sys
import unittest
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import ENDPOINT, ServePool

# The command `lm_eval` would first spend most of a minute on listing its tasks and importing PyTorch.
LM_EVAL = """
import json, os, sys
from muster.tasks import process
process.prepare()
import lm_eval, lm_eval.tasks
url = os.environ["OPENAI_BASE_URL"] + "/chat/completions"
results = lm_eval.simple_evaluate(
    "local-chat-completions", {"model": "chat", "base_url": url, "num_concurrent": 4}, [json.loads(sys.argv[1])],
    task_manager=lm_eval.tasks.TaskManager(include_defaults=False), apply_chat_template=True)
print(results["results"]["words"]["exact_match,none"])
"""


class Harnesses(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = ServePool()
        self.addCleanup(self.pool.close)
        self.pool.start_scripted(4)
        self.pool.environment |= {"XDG_DATA_HOME": self.pool.path("data"), "HF_HOME": self.pool.path("hf")}

    def work(self) -> list[str]:
        return [prompt for prompt in self.pool.recorded("work") if "the model is ready" not in prompt]

    def run_inspect(self, models: list[str], name: str, *own_flags: str) -> tuple[list[list[str]], list[str]]:
        """Returns the sorted transcripts, and muster's messages."""
        inspect = [str(Path(sys.executable).with_name("inspect")), "eval", "tests/serve/inspect_task.py"]
        flags = [
            "--model",
            "vllm/chat",
            "--display",
            "plain",
            "--log-format",
            "json",
            "--log-dir",
            self.pool.path(name),
        ]
        served = self.pool.serve(models, *own_flags, "--", *inspect, *flags)
        self.assertEqual(served.wait(600), 0, served.lines + served.printed)
        (file,) = Path(self.pool.path(name)).glob("*sums*.json")
        log = json.loads(file.read_text())
        self.assertEqual(log["status"], "success", log.get("error"))
        self.assertEqual(log["results"]["scores"][0]["metrics"]["accuracy"]["value"], 1)
        for sample in log["samples"]:
            self.assertEqual([one["role"] for one in sample["messages"]], ["user", "assistant", "tool", "assistant"])
            self.assertEqual(sample["output"]["completion"], f"The sum is {sample['target']}.")
        transcripts = (sample["messages"] for sample in log["samples"])
        texts = ([json.dumps([one["content"], one.get("tool_calls")]) for one in messages] for messages in transcripts)
        return sorted(texts), served.lines

    def test_inspect_twice(self) -> None:
        models = [self.pool.model(), self.pool.model("judge")]
        first, _ = self.run_inspect(models, "first")
        self.assertEqual(len({transcript[1] for transcript in first}), 6, "the epochs are different samples")
        self.assertIn("Idea", first[0][1])
        work = self.work()
        self.assertEqual(len(work), 2 * 18)

        second, lines = self.run_inspect(models, "second", "--replay")
        self.assertEqual(second, first)
        self.assertEqual(self.work(), work)
        self.assertIn("12 replies, 12 reused", "\n".join(lines))

    def test_lm_evals_local_chat_completions(self) -> None:
        rows = [
            {"question": say(f"<think>A\n\nB</think>\n\n{word}\n\nMore"), "answer": "yes"}
            for word in ("yes", "no", "yes", "yes")
        ]
        Path(self.pool.path("rows.jsonl")).write_text("".join(json.dumps(row) + "\n" for row in rows))
        task = {
            "task": "words",
            "dataset_path": "json",
            "dataset_kwargs": {"data_files": {"test": self.pool.path("rows.jsonl")}},
            "test_split": "test",
            "doc_to_text": "question",
            "doc_to_target": "answer",
            "output_type": "generate_until",
            "generation_kwargs": {"until": ["\n\n"], "do_sample": False},
            "metric_list": [{"metric": "exact_match"}],
        }
        python = str(Path(ENDPOINT).with_name("python"))
        served = self.pool.serve([self.pool.model()], "--", python, "-c", LM_EVAL, json.dumps(task))
        self.assertEqual((served.wait(600), served.printed[-1:]), (0, ["0.75"]), served.lines)


if __name__ == "__main__":
    unittest.main()
