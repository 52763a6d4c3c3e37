"""lm-eval's own client for servers, as the reference for tests and benchmarks. It needs the environment with lm-eval.

python -m tests.served.lm_eval_client gsm8k URL LIMIT GEN_KWARGS BACKEND   prints the prompts, texts and scores
python -m tests.served.lm_eval_client rate URL REQUESTS CONCURRENT   prints the seconds that the requests took
"""

import json
import sys
import time
from pathlib import Path
from typing import Any

from muster.tasks import process
from tests.support.programs import DATASETS


def gsm8k(url: str, limit: str, gen_kwargs: str, backend: str) -> list[dict[str, Any]]:
    import datasets
    import lm_eval.tasks

    folder = Path(DATASETS, "openai", "gsm8k", "main")
    splits = {name: datasets.Dataset.from_parquet(str(next(folder.glob(f"{name}*")))) for name in ("train", "test")}
    datasets.load_dataset = lambda *_, **__: datasets.DatasetDict(splits)
    manager = lm_eval.tasks.TaskManager(
        include_defaults=False, include_path=str(Path(lm_eval.tasks.__file__).with_name("gsm8k"))
    )
    is_chat = backend != "local-completions"
    route = "/chat/completions" if is_chat else "/completions"
    model_args = {"model": "smol", "base_url": url + route, "tokenizer_backend": None, "tokenized_requests": False}
    results = lm_eval.simple_evaluate(
        backend,
        model_args,
        ["gsm8k"],
        limit=int(limit),
        gen_kwargs=gen_kwargs,
        task_manager=manager,
        apply_chat_template=is_chat,
        fewshot_as_multiturn=is_chat,
    )
    return [
        {
            "key": [sample["doc_id"], sample["filter"]],
            "prompt": sample["arguments"][0][0][0] if is_chat else sample["arguments"][0][0],
            "text": sample["resps"][0][0],
            "exact_match": sample["exact_match"],
        }
        for sample in results["samples"]["gsm8k"]
    ]


def rate(url: str, requests: str, concurrent: str) -> float:
    from lm_eval.api.instance import Instance
    from lm_eval.models.openai_completions import LocalChatCompletion

    model = LocalChatCompletion(model="mock", base_url=url + "/chat/completions", num_concurrent=int(concurrent))
    chats = (model.apply_chat_template([{"role": "user", "content": f"{n} + 100?"}]) for n in range(int(requests)))
    instances = [Instance("generate_until", {}, (chat, {"until": []}), 0) for chat in chats]
    began = time.monotonic()
    model.generate_until(instances)
    return time.monotonic() - began


if __name__ == "__main__":
    process.prepare()  # It spares the import of PyTorch.
    print(json.dumps((gsm8k if sys.argv[1] == "gsm8k" else rate)(*sys.argv[2:])))
