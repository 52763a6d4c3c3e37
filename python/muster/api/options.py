"""Keyword arguments, and the flags of the same names. The program checks the names and the values."""

import json
import os
import shlex
import sys
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Literal, TypedDict

from muster.api.errors import UsageError

StrPath = str | os.PathLike[str]
Tasks = StrPath | Sequence[StrPath] | None
# A value of --scorer, such as "number", "rules+judge:MODEL" or "FILE.py:NAME", or a function at a file's top level.
Scorer = str | Callable[..., object] | None


class ConnectionOptions(TypedDict, total=False):
    ip: str | None
    port: int | None
    token_file: StrPath | None
    proxy: str | None
    insecure: bool


class JobLocation(ConnectionOptions, total=False):
    """Where `Job` looks for a job. `local` selects the runs that are kept on this machine."""

    local: bool


class OutputOptions(TypedDict, total=False):
    output_path: StrPath | None
    log_samples: bool


class GroupingOptions(TypedDict, total=False):
    group_by: Sequence[str] | str | None
    verdict: Literal["muster", "lm_eval"] | None


class WaitOptions(OutputOptions, GroupingOptions, total=False):
    scorer: Scorer
    rubric: str | None
    rubric_file: StrPath | None
    judge_args: Mapping[str, object] | str | None
    send_restricted_texts: bool
    grading: str | None
    lead: bool
    share_weights: bool
    share_with: Sequence[str] | None
    score_locally: bool
    include_path: StrPath | None
    confirm_run_unsafe_code: bool


class SubmitOptions(ConnectionOptions, GroupingOptions, total=False):
    """The options of `submit`. `muster help run` explains them."""

    model_args: Mapping[str, object] | str | None
    limit: float | None
    subset: int | None
    num_fewshot: int | Mapping[str, int] | str | None
    seed: int | str | None
    gen_kwargs: Mapping[str, object] | str | None
    metadata: Mapping[str, object] | str | None

    apply_chat_template: bool | str | None
    system_instruction: str | None
    fewshot_as_multiturn: bool | None
    repeats: int | None
    scorer: Scorer
    rubric: str | None
    rubric_file: StrPath | None
    judge_args: Mapping[str, object] | str | None
    send_restricted_texts: bool
    include_path: StrPath | None
    confirm_run_unsafe_code: bool
    score_locally: bool
    redundancy: int | Literal["auto", "trusted"] | None
    quorum_wait: float | None
    username: str | None
    name: str | None
    force: bool
    private: bool
    share_weights: bool
    share_with: Sequence[str] | None

    task_type: Literal["multiple_choice", "exact_match", "perplexity", "kl_divergence"] | None
    prompt: str | None
    system_column: str | None
    tools_column: str | None
    image_column: str | None
    sheet: str | None
    columns: Sequence[str] | None
    choice_columns: Sequence[str] | None
    choice_separator: str | None
    gold_column: str | None
    gold_format: Literal["index0", "index1", "letter", "text"] | None
    target_format: Literal["text", "list", "number", "pattern"] | None
    encoding: str | None
    keep_spaces: bool
    keep_quotes: bool
    keep_columns: Sequence[str] | None
    predict_only: bool


class RunOptions(SubmitOptions, OutputOptions, total=False):
    """The options of `run`. `sbatch_args` are the words after `--`."""

    # The flag --model.
    backend: Literal["hf", "vllm", "local-completions", "local-chat-completions", "openai-chat-completions"] | None
    local: bool
    no_keep: bool
    device: str | None
    ssh: Sequence[str] | str | None
    ssh_address: str | None
    ray: int | None
    gpus_per_worker: int | None
    cpus_per_worker: int | None
    remote_python: StrPath | None
    slurm: int | None
    slurm_address: str | None
    idle_exit: str | None
    sbatch_args: Sequence[str] | str | None


def is_kept_locally(options: Mapping[str, object]) -> bool:
    """Whether `muster run` keeps its run on this machine instead of a standing pool."""
    is_served = str(options.get("backend")).endswith("-completions") or "base_url" in str(options.get("model_args"))
    return any(options.get(name) for name in ("local", "ssh", "ray", "slurm")) or is_served


def location_of(options: Mapping[str, object]) -> list[str]:
    """The flags with which other commands find the runs of `muster run`."""
    if is_kept_locally(options):
        return flags({"local": True, "no_keep": options.get("no_keep")})
    return flags({name: value for name, value in options.items() if name in ConnectionOptions.__annotations__})


def run_arguments(model: StrPath, tasks: Tasks, options: Mapping[str, object]) -> list[str]:
    """The arguments of `muster run` for one model."""
    if not isinstance(model, str | os.PathLike) or _is_sweep(os.fspath(model)) or options.get("revisions"):
        raise UsageError(f"expected one model, not a sweep of {model!r}; pass it to muster.sweep, or submit each model")
    if options.get("vary"):
        raise UsageError("vary gives several runs; pass it to muster.sweep")
    return sweep_arguments(model, tasks, {}, options)


def sweep_arguments(
    models: StrPath | Sequence[StrPath],
    tasks: Tasks,
    vary: Mapping[str, Iterable[object]],
    options: Mapping[str, object],
) -> list[str]:
    """The arguments of `muster run` for each variant of each model."""
    varied = []
    for name, values in vary.items():
        if isinstance(values, str | Mapping) or not isinstance(values, Iterable) or not (values := list(values)):
            raise UsageError(f"vary[{name!r}] must be a list of values")
        varied += [f"{name}={'' if value is None else ','.join(_words(name, value))}" for value in values]
    named = {"llm_name": models, "tasks": tasks, "vary": varied or None, **options}
    named["model"] = named.pop("backend", None)
    sbatch = named.pop("sbatch_args", None)
    if not sbatch:
        return flags(named)
    return [*flags(named), "--", *(shlex.split(sbatch) if isinstance(sbatch, str) else _words("sbatch_args", sbatch))]


def flags(options: Mapping[str, object]) -> list[str]:
    """None omits a flag, and so does False unless the flag can be on by default."""
    arguments = []
    for name, value in options.items():
        if value is True:
            arguments.append(f"--{name}")
        elif value is False and name in ("apply_chat_template", "fewshot_as_multiturn"):
            arguments.append(f"--{name}=false")
        elif value is not None and value is not False:
            for word in _words(name, value):
                # With "=", a value cannot pass for a flag. A bare "--name=" would consume the next argument.
                arguments += [f"--{name}={word}"] if word else [f"--{name}", ""]
    return arguments


def take_deferred_grading(options: SubmitOptions) -> WaitOptions:
    """Moves a function or a judge out of `options`, because it can run only when the job has finished."""
    scorer = options.get("scorer")
    deferred: WaitOptions
    if isinstance(scorer, str) and scorer.startswith(("judge:", "rules+judge:")):
        kind, _, model = scorer.partition(":")
        folder, file = os.path.expanduser(model), options.pop("rubric_file", None)
        deferred = {
            "scorer": f"{kind}:{os.path.abspath(folder)}" if os.path.exists(folder) else scorer,
            "rubric": options.pop("rubric", None),
            "judge_args": options.pop("judge_args", None),
            "send_restricted_texts": options.pop("send_restricted_texts", False),
            "rubric_file": os.path.abspath(os.path.expanduser(file)) if file else None,
            "share_weights": options.get("share_weights", False),
            "share_with": options.get("share_with"),
        }
    elif function := function_name(scorer):
        deferred = {"scorer": function}
    else:
        return {}
    options["scorer"] = None
    deferred["lead"] = True
    return deferred


def function_name(scorer: Scorer) -> str | None:
    """FILE.py:NAME with an absolute path, or None for a scorer of muster's own."""
    if not callable(scorer):
        file, colon, name = (scorer or "").rpartition(":")
        return f"{os.path.abspath(os.path.expanduser(file))}:{name}" if colon else None
    module, name = sys.modules.get(scorer.__module__), getattr(scorer, "__name__", "")
    file = getattr(module, "__file__", None) or ""
    # Importing the running script again would repeat its evaluation.
    if scorer.__module__ == "__main__" or not os.path.isfile(file) or getattr(module, name, None) is not scorer:
        raise UsageError("the scorer runs in a process of its own; define it in another .py file, and import it")
    return f"{os.path.abspath(file)}:{name}"


def _words(name: str, value: object) -> list[str]:
    if name == "scorer" and callable(value):
        return [str(function_name(value))]
    if isinstance(value, Mapping) and name in ("num_fewshot", "max_drop", "min_score"):
        return [",".join(f"{_text(task)}={number}" for task, number in value.items())] if value else []
    if isinstance(value, Mapping):
        return [json.dumps(dict(value), default=_text)]
    if isinstance(value, str) or not isinstance(value, Iterable):
        return [_text(value)]
    # Omitting the flag would select its default, such as every owner for share_with.
    if not (words := [_text(element) for element in value]):
        raise UsageError(f"{name} is empty; pass at least one value, or None for the default")
    return words


def _text(value: object) -> str:
    return os.fsdecode(value) if isinstance(value, os.PathLike) else str(value)


def _is_sweep(model: str) -> bool:
    return any(character in model for character in "*?[,") and not os.path.exists(os.path.expanduser(model))
