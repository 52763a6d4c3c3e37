"""Further harnesses, unchanged, with the commands of docs/guides/serve.md on local rows and a scripted engine.

`./dev test clients` installs each one into an environment of its own. They run offline. Tasks with images use a tiny
random model, because a script cannot show that an image arrived.
"""

import json
import shlex
import subprocess
import unittest
from pathlib import Path

from tests.serve.script import say
from tests.serve.support import ENDPOINT, Json, Served, ServePool
from tests.support.pictures import png
from tests.support.processes import free_port
from tests.support.programs import ROOT, WITH_LM_EVAL, WITH_TRANSFORMERS

MODEL = "lab/chat"
ROWS = [{"question": say(f"<think>Hm.</think>{word}"), "answer": "yes"} for word in ("yes", "no", "yes", "yes")]
OFFLINE = {
    "HF_HUB_OFFLINE": "1",
    "HF_HUB_DISABLE_TELEMETRY": "1",
    "DO_NOT_TRACK": "1",
    "LITELLM_LOCAL_MODEL_COST_MAP": "True",
}
LIGHTEVAL_TASK = """
from lighteval.metrics.metrics import Metrics
from lighteval.tasks.lighteval_task import LightevalTaskConfig
from lighteval.tasks.requests import Doc

def prompt(row, name):
    return Doc(task_name=name, query=row["question"], choices=[row["answer"]], gold_index=0)

TASKS_TABLE = [LightevalTaskConfig(name="words", prompt_function=prompt, hf_repo="rows", hf_subset="default",
    evaluation_splits=["test"], metrics=[Metrics.exact_match], generation_size=64, stop_sequence=["."])]
"""
OPENBENCH_TASK = """
from inspect_ai import Task, task
from inspect_ai.dataset import FieldSpec, json_dataset
from inspect_ai.scorer import exact
from openbench.config import BenchmarkMetadata

__metadata__ = BenchmarkMetadata("Words", "Words", "core", [], __name__, "words")

@task
def words():
    return Task(json_dataset("rows/test.jsonl", FieldSpec(input="question", target="answer")), scorer=exact())
"""


class InOwnHome(unittest.TestCase):
    def setUp(self) -> None:
        self.pool = ServePool()
        self.addCleanup(self.pool.close)
        self.home = Path(self.pool.path("home"))
        self.address = f"127.0.0.1:{free_port()}"
        self.url = f"http://{self.address}/v1"
        for name in ("punkt/PY3", "punkt_tab"):  # Otherwise an import would download them.
            (self.home / "nltk_data/tokenizers" / name).mkdir(parents=True)

    def write(self, name: str, *lines: Json | str) -> None:
        (self.home / name).parent.mkdir(parents=True, exist_ok=True)
        (self.home / name).write_text("".join(f"{one if isinstance(one, str) else json.dumps(one)}\n" for one in lines))

    def read(self, pattern: str) -> str:
        (file,) = self.home.rglob(pattern)
        return file.read_text()

    def offline(self, **variables: str) -> list[str]:
        """The words before a harness's command."""
        # Nothing listens at this proxy, so a download fails on this machine.
        proxies = dict.fromkeys(("http_proxy", "https_proxy"), f"http://127.0.0.1:{free_port()}")
        folders = dict.fromkeys(("HOME", "HF_HOME", "XDG_CACHE_HOME", "XDG_DATA_HOME"), str(self.home))
        settings = OFFLINE | proxies | folders | {"no_proxy": "127.0.0.1"} | variables
        return ["env", "-C", str(self.home), *(f"{name}={value}" for name, value in settings.items())]

    def assert_succeeds(self, served: Served) -> None:
        outcome = served.wait(900), served.count("got the status"), served.count("no replies")
        self.assertEqual(outcome, (0, 0, 0), "\n".join(served.printed[-30:] + served.lines[-40:]))


class Clients(InOwnHome):
    def setUp(self) -> None:
        super().setUp()
        self.pool.start_scripted(1)
        self.model = self.pool.model(context=32_768)
        self.write("rows/test.jsonl", *ROWS)

    def run_client(self, package: str, command: str, *flags: str, **variables: str) -> None:
        program, *words = command.split()
        harness = [*self.offline(**variables), str(ROOT / f"build/deps/client-{package}/bin" / program), *words]
        own = ["--redundancy=1", f"--alias={MODEL}", f"--listen={self.address}", *flags]
        self.assert_succeeds(self.pool.serve([self.model], *own, "--", *harness))

    def test_evalplus_adds_new_samples(self) -> None:
        problem = {"task_id": "HumanEval/0", "prompt": "def one():\n", "entry_point": "one", "contract": "", "atol": 0}
        self.write("code.jsonl", problem | {"canonical_solution": "  return 1", "base_input": [], "plus_input": []})
        for count in (2, 4):
            command = f"evalplus.codegen {MODEL} humaneval --backend openai --temperature 0.8 --n_samples {count}"
            self.run_client("evalplus", command, HUMANEVAL_OVERRIDE_PATH="code.jsonl")
        self.assertEqual(len(set(self.read("*.raw.jsonl").splitlines())), 4)

    def test_bfcl(self) -> None:
        self.write("test_case_ids_to_generate.json", {"simple_python": ["simple_python_0", "simple_python_1"]})
        command = (
            f"bfcl generate --model Qwen/Qwen3-0.6B-FC --skip-server-setup --run-ids --local-model-path {self.model}"
        )
        self.run_client("bfcl-eval", command, BFCL_PROJECT_ROOT=str(self.home))
        results = [json.loads(line)["result"] for line in self.read("*simple_python_result.json").splitlines()]
        self.assertEqual([result.split()[0] for result in results], ["Reply"] * 2)

    def test_helm(self) -> None:
        arguments = {"base_url": self.url, "vllm_model_name": MODEL}
        client = {"class_name": "helm.clients.vllm_client.VLLMChatClient", "args": arguments}
        deployment = {"name": MODEL, "tokenizer_name": "simple/tokenizer1", "max_sequence_length": 32_768}
        self.write("prod_env/model_deployments.yaml", {"model_deployments": [deployment | {"client_spec": client}]})
        command = f"helm-run --run-entries simple_mcqa:model={MODEL} --suite trial --max-eval-instances 3"
        self.run_client("crfm-helm", command, "--api_key=none")
        states = json.loads(self.read("scenario_state.json"))["request_states"]
        self.assertEqual([state["result"]["completions"][0]["text"][0] for state in states], ["R"] * 3)

    def test_evalscope(self) -> None:
        self.write(
            "mcq/default_val.jsonl",
            *({"question": say(f"答案：{one}"), "A": "1", "B": "2", "answer": "A"} for one in "ABAA"),
        )
        command = f"evalscope eval --model {MODEL} --api-url {self.url} --eval-type openai_api --datasets general_mcq"
        self.run_client("evalscope", command + ' --dataset-args {"general_mcq":{"local_path":"mcq"}}', "--api_key=none")
        self.assertIn('"score": 0.75', self.read("reports/*/general_mcq.json"))

    def test_lighteval(self) -> None:
        # lighteval would download this file of another task when it starts.
        (tasks,) = ROOT.glob("build/deps/client-lighteval/lib/*/site-packages/lighteval/tasks/tasks")
        (tasks / "tinyBenchmarks.pkl").touch()
        self.write("words.py", LIGHTEVAL_TASK)
        command = f"lighteval endpoint litellm model_name=hosted_vllm/{MODEL},max_model_length=32768 words"
        self.run_client("lighteval", f"{command} --custom-tasks words.py")
        self.assertEqual(json.loads(self.read("results_*.json"))["results"]["all"]["em"], 0.75)

    def test_openbench(self) -> None:
        self.write("words.py", OPENBENCH_TASK)
        command = f"bench eval words.py --model vllm/{MODEL} --model-base-url {self.url}"
        self.run_client("openbench", f"{command} --log-format json --display plain")
        self.assertEqual(
            json.loads(self.read("*_words_*.json"))["results"]["scores"][0]["metrics"]["mean"]["value"], 0.75
        )


class Images(InOwnHome):
    def setUp(self) -> None:
        super().setUp()
        self.model, self.programs = self.pool.path("vision"), Path(ENDPOINT).parent
        subprocess.run([self.programs / "python", ROOT / "python/tests/tiny.py", self.model], check=True)
        self.pool.environment |= WITH_LM_EVAL | WITH_TRANSFORMERS

    def write_charts(self, data_set: str, row: Json) -> None:
        """The package datasets prefers a folder to the repository of the same name. Only the images differ."""
        files = [png(1), png(2), png(1)]
        self.write(f"{data_set}/test/metadata.jsonl", *(row | {"file_name": f"{n}.png"} for n in range(len(files))))
        for number, file in enumerate(files):
            (self.home / data_set / f"test/{number}.png").write_bytes(file)

    def assert_images_decide(self, own: list[str], harness: list[str]) -> None:
        logged = [*self.offline(), *harness, "--output_path", "out", "--log_samples"]
        self.assert_succeeds(self.pool.serve([self.model], *own, "--", *logged))
        samples = sorted(map(json.loads, self.read("*samples_chartqa*.jsonl").splitlines()), key=lambda s: s["doc_id"])
        one, other, one_again = (sample["filtered_resps"] for sample in samples)
        self.assertEqual(one, one_again)
        self.assertNotEqual(one, other)

    def test_lm_eval_with_the_command_of_the_refusal(self) -> None:
        self.write_charts("HuggingFaceM4/ChartQA", {"query": "How many?", "label": ["3"]})
        command = [self.pool.program, "run", "--local", self.model, "--tasks", "chartqa"]
        refused = Served(command, env=self.pool.address())
        self.assertEqual(refused.wait(300), 78, refused.lines)
        advice = "\n".join(refused.lines).partition("run: muster serve ")[2].replace("127.0.0.1:8000", self.address)
        own, _, harness = advice.replace("--llm_name MODEL", "").partition(" -- lm_eval ")
        self.assert_images_decide(shlex.split(own), [str(self.programs / "lm_eval"), *shlex.split(harness)])

    def test_lmms_eval(self) -> None:
        self.write_charts("lmms-lab-encoder/ChartQA", {"question": "How many?", "answer": "3", "type": "human_test"})
        harness = [str(ROOT / "build/deps/client-lmms-eval/bin/lmms-eval"), "--tasks", "chartqa", "--model", "openai"]
        own = ["--images", "--local", f"--alias={MODEL}"]
        self.assert_images_decide(own, [*harness, "--model_args", f"model={MODEL}"])


if __name__ == "__main__":
    unittest.main()
