"""Bad files and requests get one line, the documented exit code and no output."""

import json
import os
import re
import subprocess

import pytest
import safetensors.torch
import tiny
import torch
import transformers
import worker

from muster.engine import cli
from muster.engine.base.errors import EngineError
from muster.engine.model import description

REQUEST = {"context": "One", "continuation": " two"}


@pytest.fixture
def run(llama, tmp_path, capsys):
    """Runs a command on the tiny Llama. Returns its exit code, its stderr, and its output lines or None."""

    def run_command(*flags, command="score", lines=(REQUEST,)):
        requests, output = tmp_path / "in", tmp_path / "out"
        requests.write_text("".join((line if isinstance(line, str) else json.dumps(line)) + "\n" for line in lines))
        output.unlink(missing_ok=True)
        capsys.readouterr()
        source = "--texts" if command == "encode" else "--requests"
        arguments = [command, "--model", llama, source, requests, "--output", output, "--device", "cpu", *flags]
        code = cli.run([*map(str, arguments), "--threads", "1"])
        found = [json.loads(line) for line in output.read_text().splitlines()] if output.exists() else None
        return code, capsys.readouterr().err, found

    return run_command


def assert_refused(outcome, code, words):
    assert (outcome[0], outcome[2]) == (code, None), outcome
    assert outcome[1].startswith("muster-engine: ")
    assert outcome[1].count("\n") == 1
    assert words in outcome[1]


def edit_weights(directory, change):
    tensors = {name: t.clone() for name, t in safetensors.torch.load_file(directory / "model.safetensors").items()}
    change(tensors)
    safetensors.torch.save_file(tensors, directory / "model.safetensors")


def plant_code(directory):
    """Code that leaves a file behind when it runs."""
    marker = directory / "ran"
    (directory / "custom_generate").mkdir()
    for name in ("own.py", "custom_generate/generate.py"):
        (directory / name).write_text(f"open({str(marker)!r}, 'w')\n")
    return marker


AUTO_MAP = {"AutoConfig": "own.Config", "AutoModelForCausalLM": "own.Model"}


def test_model_that_needs_its_own_code(run, llama):
    marker = plant_code(llama)
    tiny.edit_json(llama / "config.json", model_type="own", auto_map=AUTO_MAP)
    assert_refused(run(), 78, "needs code of its own")
    assert not marker.exists()


def test_tokenizer_that_needs_its_own_code(run, llama, tmp_path):
    directory = tmp_path / "tokenizer"
    tiny.tokenizer().save_pretrained(directory)
    marker = plant_code(directory)
    auto_map = {"AutoTokenizer": ["own.Own", None]}
    tiny.edit_json(directory / "tokenizer_config.json", tokenizer_class="Own", auto_map=auto_map)
    assert_refused(run("--tokenizer", directory), 78, "needs code of its own")
    assert not marker.exists()


def test_known_architecture_runs_without_its_code(run, llama):
    expected = run()[2]
    marker = plant_code(llama)
    tiny.edit_json(llama / "config.json", auto_map=AUTO_MAP)
    code, stderr, found = run()
    assert (code, found) == (0, expected)
    assert "is not run" in stderr
    assert run(command="generate", lines=[{"context": "a", "max_gen_toks": 2}])[0] == 0
    assert not marker.exists()


@pytest.mark.parametrize("key", ["attn_implementation", "_attn_implementation", "experts_implementation"])
def test_named_kernel_is_overridden(key, run, llama):
    expected = run()
    tiny.edit_json(llama / "config.json", **{key: "someone/fast-kernel"})
    assert run() == expected


def test_hostile_pickle(run, llama):
    class Hostile:
        def __reduce__(self):
            return os.mkdir, (str(llama / "ran"),)

    (llama / "model.safetensors").unlink()
    torch.save({"lm_head.weight": Hostile()}, llama / "pytorch_model.bin")
    assert_refused(run(), 78, "could run code")
    assert not (llama / "ran").exists()


def test_pickles(run, llama):
    expected = run()
    path = llama / "pytorch_model.bin"
    torch.save(safetensors.torch.load_file(llama / "model.safetensors"), path)
    (llama / "model.safetensors").unlink()
    assert run()[2] == [pytest.approx(expected[2][0], abs=1e-4)]
    assert_refused(run("--safetensors_only"), 1, "--safetensors_only")
    path.write_bytes(path.read_bytes()[:-100])
    assert_refused(run(), 78, "truncated")


def test_bad_shards(run, llama):
    (llama / "model.safetensors").unlink()
    tiny.save(tiny.model("llama"), llama, max_shard_size="40KB")
    assert run()[0] == 0
    shard = sorted(llama.glob("*.safetensors"))[1]
    shard.write_bytes(shard.read_bytes()[:-1])
    assert_refused(run(), 78, f"{shard}: the file is truncated")
    shard.unlink()
    assert_refused(run(), 78, f"{shard}: No such file")
    for name in ("../other.safetensors", "pytorch_model.bin"):
        tiny.edit_json(llama / "model.safetensors.index.json", weight_map={"lm_head.weight": name})
        assert_refused(run(), 78, "files beside it")


def test_missing_weight(run, llama):
    edit_weights(llama, lambda tensors: tensors.pop("model.layers.1.mlp.up_proj.weight"))
    assert_refused(run(), 78, "no tensor model.layers.1.mlp.up_proj.weight")


@pytest.mark.parametrize(
    ("fields", "words"),
    [
        ({"intermediate_size": 50}, "config.json asks for [32, 50]"),
        ({"intermediate_size": 10**9}, "the checkpoint has"),
        ({"hidden_size": "wide"}, "cannot use the configuration"),
        ({"model_type": "t5"}, "not a causal language model"),
        ({"model_type": "unheard-of"}, "does not know model_type"),
        ({"quantization_config": {"quant_method": "unheard-of"}}, "quantization_config"),
        ({"transformers_weights": "other.safetensors"}, "transformers_weights"),
    ],
)
def test_bad_config(fields, words, run, llama):
    tiny.edit_json(llama / "config.json", **fields)
    assert_refused(run(), 78, words)


def test_the_pool_refuses_only_model_types_that_this_engine_refuses():
    source = (tiny.ROOT / "src/host/model/causal_models.cc").read_text()
    headless, by_default = (re.findall(r'"(.+?)"', names) for names in re.findall(r"\[\] = \{(.*?)\}", source, re.S))
    assert "t5" in headless and "bart" in by_default
    configs = [transformers.CONFIG_MAPPING[name]() for name in headless + by_default]
    for config in configs[: len(headless)]:
        config.is_encoder_decoder = False
    for config in configs:
        with pytest.raises(EngineError, match="not a causal language model"):
            description._auto_class(config)


@pytest.mark.parametrize("names", [["config.json"], ["model.safetensors"], ["tokenizer.json", "tokenizer_config.json"]])
def test_missing_or_damaged_file(names, run, llama):
    (llama / names[0]).write_text("{")
    assert_refused(run(), 78, str(llama))
    for name in names:
        (llama / name).unlink()
    assert_refused(run(), 78, str(llama))


def test_absent_tokenizer_is_not_replaced_by_an_empty_one(run, llama):
    for path in llama.iterdir():
        path.unlink()
    tiny.model("gpt2").save_pretrained(llama)
    assert_refused(run(), 78, "no tokenizer.json")


def test_weights_that_are_not_finite(run, llama):
    edit_weights(llama, lambda tensors: tensors["model.norm.weight"].fill_(float("nan")))
    assert_refused(run(), 1, "not finite")


def test_input_that_gives_nan(run, llama):
    token = tiny.tokenizer().convert_tokens_to_ids("~")
    edit_weights(llama, lambda tensors: tensors["model.embed_tokens.weight"][token].fill_(float("inf")))
    assert run()[0] == 0
    assert_refused(run(lines=[REQUEST, {"context": "~", "continuation": "a"}]), 1, "in:2: the model gave a number")
    assert_refused(run(command="generate", lines=[{"context": "~", "max_gen_toks": 2}]), 1, "not finite")


@pytest.mark.parametrize(
    ("command", "line", "words"),
    [
        ("score", "{", "in:3: not valid JSON"),
        ("score", {"context": "a"}, "in:3: 'continuation' must be a string"),
        ("score", {"context": "\ud800", "continuation": "a"}, "not valid Unicode"),
        ("score", {"context": "a", "continuation": ""}, "in:3: the continuation is empty"),
        ("score", {"context": "a", "continuation": "b" * 513}, "513 tokens, but the model's length is 512"),
        ("generate", {"context": "a", "max_gen_toks": 512}, "less than 512"),
        ("generate", {"context": "a", "max_gen_toks": 0}, "max_gen_toks"),
        ("generate", {"context": "a", "until": [1]}, "'until' must be a string"),
    ],
)
def test_bad_request(command, line, words, run):
    assert_refused(run(command=command, lines=[REQUEST, "", line]), 78, words)


def test_token_beyond_the_vocabulary(run):
    lines = [{"context": "An", "continuation": " elephant"}]
    assert_refused(run("--tokenizer", tiny.MODELS / "pythia-14m", lines=lines), 78, "beyond the model's vocabulary")


def test_max_length_beyond_the_learned_positions(run, llama):
    lines = [{"context": "a" * 520, "continuation": "b"}]
    assert run("--max_length", "600", lines=lines)[0] == 0
    tiny.save(tiny.model("gpt2"), llama)
    assert run("--max_length", "600")[0] == 0
    assert_refused(run("--max_length", "600", lines=lines), 78, "521 tokens, the model has 512 positions")


def test_bad_flags(run):
    assert_refused(run("--dtype", "int8"), 2, "--dtype")
    assert_refused(run("--subfolder", "../llama"), 78, "within the model's directory")
    assert_refused(run("--output", "/dev/full"), 74, "/dev/full: No space left")


@pytest.mark.skipif(torch.cuda.is_available(), reason="needs a machine without a GPU")
def test_no_gpu(run):
    assert_refused(run("--device", "cuda"), 1, "no GPU to compute on")
    code, stderr, _ = run("--device", "auto")
    assert code == 0
    assert stderr.startswith("muster-engine: computing on the CPU: ")


def test_encode(run):
    assert run(command="encode", lines=['"a"', '"<s>a"'])[2] == [tiny.tokenizer().encode("a")] * 2
    assert len(run("--add_bos_token", "false", command="encode", lines=['"a"'])[2][0]) == 1


def test_output_keeps_links_and_permissions(run, tmp_path):
    target, link = tmp_path / "target", tmp_path / "link"
    target.touch(0o600)
    link.symlink_to(target)
    assert run("--output", link)[0] == 0
    assert link.is_symlink()
    assert (target.stat().st_mode & 0o777, json.loads(target.read_text())["tokens"]) == (0o600, 4)


def test_process_with_pipes_prints_only_scores(llama):
    command = [*worker.PROGRAM, "score", "--model", llama, "--requests", "/dev/stdin", "--output", "/dev/stdout"]
    command += ["--engine", "auto", "--device", "cpu"]
    done = subprocess.run(command, input=json.dumps(REQUEST), env=worker.ENVIRONMENT, capture_output=True, text=True)
    assert (done.returncode, done.stderr) == (0, "")
    assert list(json.loads(done.stdout)) == ["loglikelihood", "is_greedy", "tokens", "margin"]
