"""Gives a model the images of a prompt, and keeps what its vision tower made of them."""

import contextlib
import functools
import inspect
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Any

import torch

from muster.engine.base.errors import Code, EngineError, as_engine_error
from muster.engine.base.requests import ImageFile
from muster.engine.images.processor import Processor
from muster.engine.scoring.encoding import PromptImages
from muster.engine.scoring.network import Network
from muster.engine.scoring.prefix_cache import PrefixCache
from muster.engine.scoring.products import fast_image_attention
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
        self._is_batched = network.base.config.model_type in BATCHED_FAMILIES
        # An outer module only passes the call on.
        self._towers = [module for module in network.base.modules() if hasattr(module, "get_image_features")][-1:]
        self._positioned = [module for module in network.base.modules() if hasattr(module, "rope_deltas")]
        self.features: PrefixCache[Any] = PrefixCache(max_bytes, can_cut=False)
        if network.base.config.model_type in _TILED_FAMILIES and network.device.type == "cpu":
            tower = network.base.model.vision_model
            tower.forward = functools.partial(_tile_by_tile, tower.forward)

    def has_state(self, images: PromptImages) -> bool:
        """Whether `state` works. A batch computes the prompt's last token itself, so that must be text."""
        return self._is_batched and images.end < len(images.tokens)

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
            arguments = self.processor.tensors(images.context, images.files)
            ids = arguments.pop("input_ids")
            if tuple(ids[0].tolist()) != images.tokens:
                raise EngineError(Code.UNSUPPORTED, "the processor gives different tokens for the same images")
            arguments.pop("attention_mask", None)
            arguments |= {name: value[:, :length] for name, value in arguments.items() if name.endswith("type_ids")}
            for tower in self._towers:
                tower.get_image_features = self._remembering(tower.get_image_features, images.files)
            yield self._on_device(arguments)
        except EngineError:
            raise
        except Exception as error:  # Such as settings that give more tokens than the tower has features.
            raise as_engine_error(error, Code.UNSUPPORTED).within("the model cannot read the images") from error
        finally:
            for tower in self._towers:
                vars(tower).pop("get_image_features", None)
            for module in self._positioned:
                module.rope_deltas = None  # It would shift the positions of other prompts.

    def _remembering(self, encode: Callable[..., Any], files: tuple[ImageFile, ...]) -> Callable[..., Any]:
        def encode_alone(file: ImageFile) -> Any:
            tensors, names = self.processor.tensors_of(file), inspect.signature(encode).parameters
            return encode(
                **self._on_device({name: tensors[name] for name in names if name in tensors}), return_dict=True
            )

        @functools.wraps(encode)  # generate() reads the signature.
        def remembered(*arguments: Any, **keywords: Any) -> Any:
            if len(files) == 1 or not self._is_batched:
                return self._features(files, lambda: encode(*arguments, **keywords))
            parts = [self._features((file,), functools.partial(encode_alone, file)) for file in files]
            return type(parts[0])(**{name: _join([part[name] for part in parts]) for name in parts[0]})

        return remembered

    def _features(self, files: tuple[ImageFile, ...], encode: Callable[[], Any]) -> Any:
        key = tuple(int(file.digest, 16) for file in files)
        known, features = self.features.find(key)
        if known < len(key):
            with fast_image_attention():
                features = encode()
            if self._is_batched:
                features = type(features)(**{name: features[name] for name in _FEATURES if name in features})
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
