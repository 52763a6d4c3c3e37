"""inspect_ai and lm-eval, unchanged, on a pool with scripted engines."""

import json
import sys
import unittest
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import ENDPOINT, ServePool
from tests.support.programs import ROOT


class Harnesses(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = ServePool()
        self.addCleanup(self.pool.close)
        self.pool.start_scripted(4)
        self.pool.environment |= {"XDG_DATA_HOME": self.pool.path("data"), "HF_HOME": self.pool.path("hf")}

    def run_inspect(self, models: list[str], name: str) -> tuple[list[list[str]], list[str]]:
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
        served = self.pool.serve(models, "--", *inspect, *flags)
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
        work = self.pool.recorded("work")
        self.assertEqual(len(work), 2 * 18)

        second, lines = self.run_inspect(models, "second")
        self.assertEqual(second, first)
        self.assertEqual(self.pool.recorded("work"), work)
        self.assertIn("12 replies, 12 reused", "\n".join(lines))

    def test_lm_evals_local_chat_completions(self) -> None:
        rows = [{"question": say(f"{word}\n\nMore"), "answer": "yes"} for word in ("yes", "no", "yes", "yes")]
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
        Path(self.pool.path("words.yaml")).write_text(json.dumps(task))
        lm_eval = [str(Path(ENDPOINT).with_name("python")), "-m", "lm_eval", "--model", "local-chat-completions"]
        lm_eval += ["--apply_chat_template", "--tasks", self.pool.path("words.yaml"), "-o", self.pool.path("results")]
        script = '"$@" --model_args model=chat,num_concurrent=4,base_url="$OPENAI_BASE_URL/chat/completions"'
        env = {"XDG_CACHE_HOME": str(ROOT / "build/cache")}
        served = self.pool.serve([self.pool.model()], "--", "sh", "-c", script, "sh", *lm_eval, env=env)
        self.assertEqual(served.wait(600), 0, served.lines)
        (file,) = Path(self.pool.path("results")).rglob("results_*.json")
        self.assertEqual(json.loads(file.read_text())["results"]["words"]["exact_match,none"], 0.75)


if __name__ == "__main__":
    unittest.main()
