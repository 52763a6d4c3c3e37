"""The class behind `lm_eval --model muster`."""

import dataclasses
import json
import os
import sys
from collections.abc import Iterator
from typing import Any

import numpy as np
from lm_eval.api.model import LM, TemplateLM
from lm_eval.models.utils import postprocess_generated_text

from lm_eval_muster import items
from lm_eval_muster.cache_record import CacheRecord
from lm_eval_muster.client import Client, Job
from lm_eval_muster.errors import MusterError, exit_without_traceback
from lm_eval_muster.generation import VLLM_DEFAULTS, pool_settings, sets_token_limit
from lm_eval_muster.image_tasks import refusal_of_media
from lm_eval_muster.items import Instance, Item
from lm_eval_muster.report import job_report, reported_settings
from lm_eval_muster.scores import Results
from lm_eval_muster.source import ModelSource
from lm_eval_muster.template import PluginTemplate
from muster.lm_eval_adapter import Evaluation, observe_evaluations, runs_as_command

_DEFAULT_SEED = 1234
# Arguments that become flags of the same name.
_JOB_FLAGS = (
    "redundancy",
    "quorum_wait",
    "username",
    "name",
    "no_keep",
    "force",
    "private",
    "share_weights",
    "share_with",
)
_SERVER_FLAGS = ("token_file", "insecure")
_IGNORED = ("batch_size", "max_batch_size", "device")  # lm-eval adds them to every model's arguments.
_GPU_DRIVERS = ("/dev/nvidiactl", "/dev/kfd", "/dev/dxg")
_UNUSED_TEMPLATE = (
    "the model has a chat template, which this run does not use; for an instruct model, add --apply_chat_template"
)

Response = dict[str, Any]


class MusterLM(LM):  # type: ignore[misc]
    """Sends lm-eval's requests to a pool. The arguments are described in docs/reference/lm-eval.md.

    Each call of a request method is one job, or several in turn if it exceeds a job's limits. Failures raise a
    MusterError. An interrupt leaves the job running, and the same call attaches to it again.
    """

    def __init__(
        self,
        pretrained: str | None = None,
        server: str | None = None,
        seed: int | None = None,
        token: str | bool | None = None,
        truncation: bool | None = False,
        think_end_token: str | int | None = None,
        enable_thinking: bool | None = None,
        chat_template_args: dict[str, Any] | None = None,
        local: bool | None = False,
        max_gen_toks: int | None = None,
        reasoning_effort: str | None = None,
        **arguments: Any,
    ) -> None:
        super().__init__()
        exit_without_traceback()
        if not pretrained:
            raise MusterError("no model was given; pass --model_args pretrained=ORG/NAME, or a directory")
        if truncation:
            raise MusterError("truncation=True is not supported: the pool cuts a long prompt from the left; remove it")
        if enable_thinking and think_end_token is None:
            raise MusterError("enable_thinking=True requires think_end_token, such as think_end_token='</think>'")
        if seed is not None and (type(seed) is not int or not 0 <= seed < 1 << 63):
            raise MusterError(f"seed={seed} must be a whole number from 0 to 2^63 - 1")
        if not isinstance(chat_template_args, dict | None):
            raise MusterError("chat_template_args must be an object; write --model_args as JSON")
        if not isinstance(local, bool | None):
            raise MusterError(f"local={local} must be True or False")
        if local and server:
            raise MusterError("local=True computes on this machine; remove either it or server=")
        self._seed = _seed_of_lm_eval() if seed is None else seed
        is_id = isinstance(think_end_token, str) and think_end_token.isdecimal()
        self._think_end_token = (
            int(str(think_end_token)) if is_id else None if think_end_token == "" else think_end_token
        )
        thinking = {} if enable_thinking is None else {"enable_thinking": enable_thinking}
        self._chat_template_args = (chat_template_args or {}) | thinking
        if reasoning_effort is not None:
            effort = self._chat_template_args.setdefault("reasoning_effort", reasoning_effort)
            if effort != reasoning_effort:
                raise MusterError("reasoning_effort has another value in chat_template_args")
        self._thinks = bool(enable_thinking)
        self._job_flags = _take_flags(arguments, _JOB_FLAGS)
        self._is_local = bool(local)
        if local:
            if arguments.get("device") == "cuda:0" and not _user_chose_first_card():
                arguments["device"] = "auto"
            self._job_flags += ["--local", *_take_flags(arguments, ("device",))]
        hub_token = token if isinstance(token, str) else None
        environment = {
            name: str(value) for name, value in (("MUSTER_SERVER", server), ("HF_TOKEN", hub_token)) if value
        }
        self._client = Client(_take_flags(arguments, _SERVER_FLAGS), environment)
        for name in _IGNORED:
            arguments.pop(name, None)
        defaults = {} if max_gen_toks is None else {"max_gen_toks": max_gen_toks}
        if arguments.get("backend") == "vllm":
            del arguments["backend"]
            defaults |= VLLM_DEFAULTS
        self._source = ModelSource({"pretrained": pretrained} | arguments, hub_token)
        may_think = self._chat_template_args.get("enable_thinking") is not False
        self._builder = items.ItemBuilder({}, self._source.shorten, self._think_end_token, may_think, defaults=defaults)
        self._template = PluginTemplate(self._source, self._chat_template_args, self._think_end_token)
        self._template_notes: list[str] = []  # Of the current evaluation.
        self._jobs: list[Job] = []
        self._reported_jobs = 0
        self._applies_template = self._omits_template = False  # Both are false until lm-eval shows which holds.
        self._record = CacheRecord({}, self._source.identity)
        observe_evaluations(MusterLM)

    def set_cache_hook(self, cache_hook: Any) -> None:
        super().set_cache_hook(cache_hook)
        if cache_hook.dbdict is not None:
            self._record = CacheRecord(cache_hook.dbdict, self._source.identity)
            self._show_notes()

    def loglikelihood(self, requests: list[Instance], disable_tqdm: bool = False) -> list[tuple[float, bool]]:
        if self._thinks:
            tasks = ", ".join(sorted({str(request.task_name) for request in requests}))
            raise MusterError(f"enable_thinking=True works only for tasks that generate text; run {tasks} without it")
        responses = self._ask("loglikelihood", self._builder.loglikelihood(requests))
        results = []
        for response, request in zip(responses, requests, strict=True):
            results.append((float(response["loglikelihood"]), bool(response["is_greedy"])))
            self.cache_hook.add_partial("loglikelihood", request.args, results[-1])
        return results

    def loglikelihood_rolling(self, requests: list[Instance], disable_tqdm: bool = False) -> list[float]:
        responses = self._ask("loglikelihood_rolling", self._builder.rolling(requests))
        results = []
        for response, request in zip(responses, requests, strict=True):
            results.append(float(response["loglikelihood"]))
            self.cache_hook.add_partial("loglikelihood_rolling", request.args, results[-1])
        return results

    def generate_until(self, requests: list[Instance], disable_tqdm: bool = False) -> list[str]:
        builder = self._builder
        if requests and self._applies_template:
            builder = dataclasses.replace(builder, turn_end=self._template.turn_end)
            self._template_notes += self._template.generation_notes(requests[0].args[0])
        # The model's max_new_tokens replaces only lm-eval's default limit, and that is a setting of the whole job.
        limited = [bool(builder.defaults) or sets_token_limit(request.args[1]) for request in requests]
        parts = {}
        for has_limit in dict.fromkeys(limited):
            own = [request for request, flag in zip(requests, limited, strict=True) if flag == has_limit]
            parts[has_limit] = (own, *builder.generation(own, self._seed))
        texts = {has_limit: iter(self._generate(*part, has_limit)) for has_limit, part in parts.items()}
        return [next(texts[has_limit]) for has_limit in limited]

    def apply_chat_template(self, chat_history: list[dict[str, str]], add_generation_prompt: bool = True) -> str:
        self._applies_template = True
        return self._template(chat_history, add_generation_prompt)

    def chat_template(self, chat_template: bool | str = False) -> str | None:
        template: str | None = TemplateLM.chat_template(self, chat_template)  # It uses only `tokenizer`.
        return template

    @property
    def tokenizer(self) -> Any:
        return self._source.tokenizer

    @property
    def tokenizer_name(self) -> str:
        return str(self.tokenizer.name_or_path).replace("/", "__")

    @property
    def eot_token_id(self) -> int | None:
        end: int | None = self.tokenizer.eos_token_id
        return end

    @property
    def max_length(self) -> int:
        return self._source.max_length

    def get_model_info(self) -> dict[str, Any]:
        """lm-eval adds this to `config` in its results file."""
        model = self._jobs[-1].summary["model"] if self._jobs else self._record.model
        return {
            "model_dtype": model.get("dtype", ""),
            "model_revision": self._source.revision,
            "model_sha": model.get("commit", self._source.commit),
            "muster_notes": self._record.notes,
            "muster_jobs": [
                {"job": job.id, "run": job.run, "note": job.summary.get("note", ""), "tasks": job.summary["tasks"]}
                for job in self._jobs
            ],
        }

    def begin(self, evaluation: Evaluation) -> None:
        for name, task in evaluation.tasks.items():
            if refusal := refusal_of_media(name, vars(task.config), name, self._source.name):
                raise MusterError(refusal)
        self._builder = dataclasses.replace(self._builder, tasks=evaluation.tasks)
        self._omits_template = not evaluation.arguments.get("apply_chat_template")
        self._applies_template = not self._omits_template
        self._template_notes = []
        if self._omits_template and self._chat_template_args:
            name = next(iter(self._chat_template_args))
            self._template_notes.append(f"{name} does not change the prompts without --apply_chat_template")

    def report(self, evaluation: Evaluation, results: Results) -> None:
        """Attaches lm-eval's metrics to the jobs since the last report. A failure is only a warning."""
        if self._is_local and ("--no_keep" in self._job_flags or os.environ.get("MUSTER_NO_KEEP", "") not in ("", "0")):
            return
        jobs, self._reported_jobs = self._jobs[self._reported_jobs :], len(self._jobs)
        own = {"template_args": self._chat_template_args, "think_end_token": self._think_end_token}
        given = reported_settings(evaluation.arguments) | own
        settings = {name: value for name, value in given.items() if value is not None}
        for job in jobs:
            try:
                if report := job_report(evaluation, results, job.documents, self._seed):
                    for task in report["tasks"]:
                        if notes := dict.fromkeys(filter(None, [task.get("note"), *self._template_notes])):
                            task["note"] = "; ".join(notes)
                    self._client.report(job, report | {"settings": settings}, self._is_local)
            except Exception as error:
                self._client.show_note(f"warning: the metrics were not attached to job {job.id}: {error}")

    def _generate(self, requests: list[Instance], asked: list[Item], indices: list[int], has_limit: bool) -> list[str]:
        flags = [] if has_limit else ["--prefer_model_limit"]
        if isinstance(self._think_end_token, str) and self._think_end_token:
            flags.append(f"--strip_thinking={self._think_end_token}")
        responses = list(self._ask("generate_until", asked, *flags))
        results = []
        for index, request in zip(indices, requests, strict=True):
            results.append(self._answer(request, responses[index]))
            self.cache_hook.add_partial("generate_until", request.args, results[-1])
        return results

    def _answer(self, request: Instance, response: Response) -> str:
        """The pool's answer, unless unexpected thinking ends in a token id. Finding that takes the tokenizer."""
        marker, tokens = self._think_end_token, response.get("token_ids", [])
        if "answer_offset" in response or marker not in tokens:
            return str(response["answer"])
        text = self.tokenizer.decode(tokens[len(tokens) - tokens[::-1].index(marker) :], skip_special_tokens=True)
        until = pool_settings(request.args[1], request.task_name)["until"]
        return str(postprocess_generated_text(text.lstrip(), until, None))

    def _show_notes(self) -> None:
        for note in self._record.notes:
            self._client.show_note(f"note: {note}")

    def _ask(self, kind: str, all_items: list[Item], *more_flags: str) -> Iterator[Response]:
        """Yields the responses to all requests in order, one job after the other."""
        self._template_notes += self._template.take_notes()
        for note in self._template_notes:  # Before the job, which may take hours.
            self._client.show_note(f"note: {note}")
        for part in items.split_into_jobs(all_items):
            flags = ["--model_args", json.dumps(self._source.pool_arguments(), default=str), *self._job_flags]
            job = self._client.ask(part, [*flags, *more_flags], f"Running {kind} requests on the pool")
            self._source.keep_pin(job.summary["model"])
            self._jobs.append(job)
            notes = _notes_of(job) + self._template_notes
            if self._omits_template and job.summary.get("has_chat_template") and kind != "loglikelihood_rolling":
                notes.append(_UNUSED_TEMPLATE)
            self._record.add_job(job.summary["model"], notes)
            self._show_notes()
            for index in range(len(part)):
                yield from job.responses.pop(index)


def _notes_of(job: Job) -> list[str]:
    """Each task's note repeats that of the job."""
    shared = job.summary.get("note", "")
    own = {task["task"]: task.get("note", "").replace(shared, "").strip("; ") for task in job.summary["tasks"]}
    return ([shared] if shared else []) + [f"{task}: {note}" for task, note in own.items() if note]


def _take_flags(arguments: dict[str, Any], names: tuple[str, ...]) -> list[str]:
    """Removes these arguments and returns them as flags. A list repeats its flag."""
    flags = []
    for name in names:
        given = arguments.pop(name, None)
        for value in given if isinstance(given, list) else [given]:
            if value is not None and value is not False:
                flags.append(f"--{name}" if value is True else f"--{name}={value}")
    return flags


def _user_chose_first_card() -> bool:
    """cuda:0 is also the default of lm-eval's command, even without a GPU. Its Python API has no default."""
    has_gpu = any(map(os.path.exists, _GPU_DRIVERS))
    return has_gpu and (not runs_as_command() or any("cuda:0" in word for word in sys.argv))


def _seed_of_lm_eval() -> int:
    """lm-eval does not pass --seed to a model, but it seeds NumPy's global generator just before it creates one."""
    state: Any = np.random.get_state(legacy=False)["state"]
    if "key" not in state:
        return _DEFAULT_SEED
    seed = int(state["key"][0])  # Until the generator is used, its first word is the seed.
    fresh: Any = np.random.RandomState(seed).get_state(legacy=False)["state"]
    return seed if np.array_equal(state["key"], fresh["key"]) else _DEFAULT_SEED
