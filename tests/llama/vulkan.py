"""The llama engine on Mesa's software Vulkan device, against the CPU. `./dev test vulkan` runs it."""

import json
import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from tests.llama.engine import Engine, generate
from tests.llama.models import END_TOKEN, quantize, write_model
from tests.support.programs import ENGINE, MUSTER, WITH_LLAMA

VULKAN = {
    "MUSTER_LLAMA_LIBRARY": WITH_LLAMA["MUSTER_LLAMA_LIBRARY"] + "-vulkan",
    "VK_ICD_FILENAMES": f"/usr/share/vulkan/icd.d/lvp_icd.{os.uname().machine}.json",
    "GGML_VK_VISIBLE_DEVICES": "0",  # ggml ignores a software device unless it is named.
}


def output_of(*command):
    return subprocess.run(command, env=os.environ | VULKAN, capture_output=True, text=True, check=False).stdout


class Vulkan(unittest.TestCase):
    def test_doctor_names_the_device(self):
        self.assertRegex(output_of(MUSTER, "doctor"), "(?s)Vulkan.*llvmpipe")

    def test_all_layers_and_some_agree_with_the_cpu(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        model = quantize(write_model(folder / "wide.gguf", context=32), folder / "model.gguf")
        [card] = json.loads(output_of(ENGINE + "-llama", "cards"))["cards"]
        pairs = [("What is it?", choice) for choice in (" a cat", " a dog", " no")]
        prompt = generate("Once", 8, suppressed_tokens=[END_TOKEN])
        cpu = self.enterContext(Engine(model))
        # The second cache leaves no room for one of the layers.
        for cache, layers in ((10**7, 3), (card["free_bytes"] - 10**9, 2)):
            with self.subTest(layers), Engine(model, VULKAN, device="cuda", kv_cache_bytes=cache) as gpu:
                self.assertEqual((gpu.ready.get("device"), gpu.ready.get("gpu_layers")), ("cuda", layers), gpu.ready)
                tolerance = min(gpu.ready["tolerance"], cpu.ready["tolerance"])
                largest = max(
                    abs(a[0] - b[0]) / (1 + a[2]) for a, b in zip(gpu.ask(pairs), cpu.ask(pairs), strict=True)
                )
                print(f"the largest difference is {largest:.4f}, and the tolerance {tolerance:.4f}")
                self.assertTrue(0 < largest <= tolerance)
                [text] = gpu.ask([prompt])
                self.assertEqual(cpu.ask([prompt | {"drafts": [text["token_ids"]]}])[0]["draft"], 0)


if __name__ == "__main__":
    unittest.main()
