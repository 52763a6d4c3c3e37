"""The native engine gives the same bits on every platform. `./dev test arm` builds the programs and runs this file.

The reference is the release build on this x86-64 machine. Scores are compared as printed, which keeps every bit.
"""

import functools
import json
import os
import subprocess
import tempfile
import unittest
from dataclasses import dataclass, replace
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

from tests.support.programs import ENGINE, MODELS

PYTHIA = Path(MODELS, "pythia-14m")
STORY = "The quick brown fox, who had 12,345 reasons to be careful, jumped over the lazy dog. Café, 水 and ½ follow."
SCORED = (
    {"context": "The capital of France is", "continuation": " Paris"},
    {"context": "The capital of France is", "continuation": " not Rome"},
    {"context": STORY, "continuation": " Then it slept."},
    {"text": "Once upon a time"},
)
GENERATED = (
    {"context": "Once upon a time", "until": [], "max_gen_toks": 6},
    {"context": "1, 2, 3,", "until": [], "max_gen_toks": 4},
)


@dataclass(frozen=True)
class Platform:
    command: tuple[str, ...]
    instruction_set: str = ""
    threads: int = 1

    def run(self, *arguments, typed=None):
        environment = {name: value for name, value in os.environ.items() if name != "MUSTER_INSTRUCTION_SET"}
        if self.instruction_set:
            environment["MUSTER_INSTRUCTION_SET"] = self.instruction_set
        done = subprocess.run([*self.command, *arguments], input=typed, env=environment, capture_output=True, text=True)
        if done.returncode != 0:
            raise AssertionError(f"{self} {arguments} exited with {done.returncode}: {done.stderr}")
        return done.stdout

    def self_check(self):
        return json.loads(self.run("self-check"))

    def answer(self, verb, model, requests):
        flags = ["--engine=native", f"--model={model}", f"--threads={self.threads}"]
        typed = "".join(json.dumps(request) + "\n" for request in requests)
        lines = self.run(verb, *flags, "--requests=/dev/stdin", "--output=/dev/stdout", typed=typed).splitlines()
        assert len(lines) == len(requests), lines
        return lines


REFERENCE = Platform((ENGINE,))
CLANG = Platform((str(ROOT / "build/engine-clang/bin/muster-engine"),), threads=2)
ARM = Platform(
    ("qemu-aarch64", "-L", str(ROOT / "build/deps/arm-sysroot"), str(ROOT / "build/engine-arm/bin/muster-engine")),
    threads=2,
)
WITHOUT_FMA = Platform(("qemu-x86_64", "-cpu", "Nehalem", ENGINE))


@functools.cache
def answers(platform, model):
    return platform.answer("score", model, SCORED) + platform.answer("generate", model, GENERATED)


@functools.cache
def random_models():
    """For each family, the last of the small models that are compared with transformers."""
    from native_families_test import CASES, write_model

    folder = tempfile.TemporaryDirectory(prefix="muster-arm-")
    unittest.addModuleCleanup(folder.cleanup)
    cases = {Path(folder.name, model_type): case for model_type, *case in CASES}
    for model, (variant, dtype, fields) in cases.items():
        model.mkdir()
        write_model(model, {"model_type": model.name} | fields, dtype, variant == "in memory")
    return list(cases)


class ExactPlatform:
    """The tests of one `platform`, which must use `instruction_set` and be in the reference's class."""

    def test_is_in_the_exact_class(self):
        expected = REFERENCE.self_check()
        self.assertRegex(expected["numeric_class"], "^exact-")
        expected["instruction_set"] = self.instruction_set or expected["instruction_set"]
        self.assertEqual(self.platform.self_check(), expected)

    def test_pythia_has_the_same_bits(self):
        self.assertEqual(answers(self.platform, PYTHIA), answers(REFERENCE, PYTHIA))

    def test_batches_of_any_size_have_the_same_bits(self):
        requests = [{"context": f"{number} is", "until": [], "max_gen_toks": 3} for number in range(70)]
        expected = REFERENCE.answer("generate", PYTHIA, requests)
        for size in (4, 11, 16, 70):  # These take different kernels.
            self.assertEqual(self.platform.answer("generate", PYTHIA, requests[:size]), expected[:size])

    def test_random_models_have_the_same_bits(self):
        for model in random_models():
            with self.subTest(model=model.name):
                self.assertEqual(answers(self.platform, model), answers(REFERENCE, model))


class Arm(ExactPlatform, unittest.TestCase):
    platform, instruction_set = ARM, "neon"


class Clang(ExactPlatform, unittest.TestCase):
    platform, instruction_set = CLANG, ""


class Avx2(ExactPlatform, unittest.TestCase):
    """It differs from the reference on a machine with AVX-512."""

    platform, instruction_set = replace(REFERENCE, instruction_set="avx2", threads=3), "avx2"


class WithoutFma(unittest.TestCase):
    def test_has_a_class_of_its_own(self):
        check = WITHOUT_FMA.self_check()
        self.assertRegex(check["numeric_class"], "^approximate")
        self.assertNotIn(check["instruction_set"], ("avx2", "avx512"))

    def test_scores_are_within_the_tolerance(self):
        model = random_models()[0]
        ours, reference = (map(json.loads, one.answer("score", model, SCORED)) for one in (WITHOUT_FMA, REFERENCE))
        for one, other in zip(ours, reference, strict=True):
            self.assertAlmostEqual(one["loglikelihood"], other["loglikelihood"], delta=1e-4 * (1 + other["tokens"]))


if __name__ == "__main__":
    unittest.main()
