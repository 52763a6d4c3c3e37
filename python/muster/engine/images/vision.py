"""Gives a model the images of a prompt, and keeps what its vision tower made of them."""

import contextlib
import functools
import inspect
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import torch

from muster.engine.base.errors import Code, EngineError, as_engine_error, is_out_of_memory
from muster.engine.base.requests import ImageFile
from muster.engine.images.processor import Part, Processor
from muster.engine.scoring.encoding import PromptImages
from muster.engine.scoring.network import Network
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.products import fast_image_attention, linear_memory_attention
from muster.engine.scoring.rows import EMPTY, Rows, State, size_bytes

# The tests show that these encode each image on its own, and treat what follows the last one as ordinary text.
BATCHED_FAMILIES = frozenset(
    "gemma3 gemma4 idefics3 llava mistral3 qwen2_5_vl qwen2_vl qwen3_5 qwen3_5_moe qwen3_vl qwen3_vl_moe "
    "smolvlm".split()
)
_TILED_FAMILIES = ("idefics3", "smolvlm")
_FEATURES = ("pooler_output", "deepstack_features")  # All that their language models read of the tower's output.


class Vision:
    """`max_bytes` bounds the kept features. They serve prompts whose state is gone, or that start differently."""

    def __init__(self, network: Network, processor: Processor, max_bytes: int) -> None:
        self._network = network
        self.processor = processor
        # An outer module only passes the call on.
        self._towers = [module for module in network.base.modules() if hasattr(module, "get_image_features")][-1:]
        self._positioned = [module for module in network.base.modules() if hasattr(module, "rope_deltas")]
        self.features: PrefixCache[Any] = PrefixCache(max_bytes, can_cut=False)
        if network.base.config.model_type in _TILED_FAMILIES and network.device.type == "cpu":
            tower = network.base.model.vision_model
            tower.forward = functools.partial(_tile_by_tile, tower.forward)

    def has_state(self, images: PromptImages) -> bool:
        """Whether `state` works. A batch computes the prompt's last token itself, so that must be text."""
        return self.processor.is_separable and images.end < len(images.tokens)

    def state(self, images: PromptImages) -> State:
        """Computes the prompt up to its last image, in one pass because an image's tokens may see each other."""
        rows = Rows(self._network, [EMPTY])
        cache = rows.arguments(images.end)
        cache.pop("position_ids", None)  # Qwen derives them from the images' shapes.
        with self.showing(images, images.end) as arguments:
            self._network.logits([images.tokens[: images.end]], [], **arguments, **cache)
            offset = sum(int(module.rope_deltas) for module in self._positioned)
        return replace(rows.state(0), offset=offset)

    @contextlib.contextmanager
    def showing(self, images: PromptImages, length: int) -> Iterator[dict[str, Any]]:
        """Yields the further arguments for a pass over the prompt's first `length` tokens."""
        try:
            if self.processor.is_separable:  # The model calls its tower only if there are pixels, but reads none.
                arguments = self.processor.arguments_without_pixels(images, length) | {"pixel_values": torch.empty(0)}
            else:
                arguments = self.processor.pixels(images.parts[0])
            for tower in self._towers:
                tower.get_image_features = self._remembering(tower.get_image_features, images)
            with linear_memory_attention(self._network.device, length):
                yield self._on_device(arguments)
        except Exception as error:  # Such as settings that give more tokens than the tower has features.
            if isinstance(error, EngineError) or is_out_of_memory(error):
                raise
            raise as_engine_error(error, Code.UNSUPPORTED).within("the model cannot read the images") from error
        finally:
            for tower in self._towers:
                vars(tower).pop("get_image_features", None)
            for module in self._positioned:
                module.rope_deltas = None  # It would shift the positions of other prompts.

    def _remembering(self, encode: Callable[..., Any], images: PromptImages) -> Callable[..., Any]:
        def encode_alone(part: Part) -> Any:
            pixels, names = self.processor.pixels(part), inspect.signature(encode).parameters
            inputs = self._on_device({name: pixels[name] for name in names if name in pixels})
            output = encode(**inputs, return_dict=True)
            return type(output)(**{name: output[name] for name in _FEATURES if name in output})

        @functools.wraps(encode)  # generate() reads the signature.
        def remembered(*arguments: Any, **keywords: Any) -> Any:
            if not self.processor.is_separable:
                return self._features(images.files, lambda: encode(*arguments, **keywords))
            found = {}
            for part in images.parts:
                if part.files not in found:
                    found[part.files] = self._features(part.files, functools.partial(encode_alone, part))
                self.processor.release(part)
            outputs = [found[part.files] for part in images.parts]
            return type(outputs[0])(**{name: _join([output[name] for output in outputs]) for name in outputs[0]})

        return remembered

    def _features(self, files: tuple[ImageFile, ...], encode: Callable[[], Any]) -> Any:
        key = tuple(int(file.digest, 16) for file in files)
        known, features = self.features.find(key)
        if known < len(key):
            with fast_image_attention():
                features = encode()
            self.features.add(key, features, size_bytes(features))
        return features

    def _on_device(self, arguments: dict[str, Any]) -> dict[str, Any]:
        def move(tensor: torch.Tensor) -> torch.Tensor:
            return tensor.to(self._network.device, self._network.dtype if tensor.is_floating_point() else None)

        return {name: move(value) if isinstance(value, torch.Tensor) else value for name, value in arguments.items()}


def _tile_by_tile(
    forward: Callable[..., Any], pixel_values: torch.Tensor, patch_attention_mask: torch.Tensor, **keywords: Any
) -> Any:
    """The activations of all tiles together take a gigabyte, whose page faults cost a quarter of the time."""
    tiles = zip(pixel_values[:, None], patch_attention_mask[:, None], strict=True)
    outputs = [forward(pixel_values=pixels, patch_attention_mask=mask, **keywords) for pixels, mask in tiles]
    return type(outputs[0])(last_hidden_state=torch.cat([output.last_hidden_state for output in outputs]))


def _join(parts: list[Any]) -> Any:
    """Each part is a tensor, a sequence with one tensor per image, or such a sequence for each layer."""
    if isinstance(parts[0], torch.Tensor):
        return torch.cat(parts)
    if all(isinstance(inner, torch.Tensor) for inner in parts[0]):
        return [inner for part in parts for inner in part]
    return [_join(list(layer)) for layer in zip(*parts, strict=True)]
