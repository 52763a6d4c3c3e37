"""Turns a prompt with images into tokens and tensors, with the model's processor."""

import contextlib
import resource
import weakref
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import torch

from muster.engine.base.cgroups import kernel_text
from muster.engine.base.errors import Code, EngineError, as_engine_error, is_out_of_memory
from muster.engine.base.requests import Generate, ImageFile
from muster.engine.images.decoding import check_sizes, decode
from muster.engine.scoring.encoding import Encoder, PromptImages
from muster.engine.scoring.rows import size_bytes
from muster.engine.scoring.sequences import Tokens

# For decoding, processing and the held pixels together. With a CPU's caches, that stays below 4 GB.
_MAX_BYTES = 2560 << 20
_MAX_HELD_BYTES = 1 << 30  # Pixels beyond this are computed again when the model needs them.
_AHEAD_BYTES, _AHEAD_PARTS = 256 << 20, 256  # With this much held, further prompts should wait.
_MAX_LAYOUTS = 1024
_GRID = "image_grid_thw"  # Qwen's language models derive their positions from it.


@dataclass(frozen=True)
class _Layout:
    """What a prompt needs of its images besides their pixels."""

    texts: list[str]  # They replace the placeholders. Empty if the processor's output fits no other prompt.
    length: int  # In tokens.
    types: dict[str, dict[int, int]]  # For each argument with token types, the type of each token id.
    grid: torch.Tensor | None


@dataclass(eq=False)
class Part:
    """Images that the processor sees together, with `context`. Prompts share a part while it holds its `pixels`."""

    files: tuple[ImageFile, ...]
    context: str
    layout: _Layout
    tokens: Tokens = ()  # Of `context`, if the layout has no texts.
    pixels: dict[str, Any] | None = None

    @property
    def key(self) -> tuple[tuple[ImageFile, ...], str | None]:
        return self.files, None if self.layout.texts else self.context


class Processor:
    """Wraps a transformers processor. `image_token` is the id at which the model puts an image's features.

    With `is_separable`, the model encodes each image on its own, so each is a part. Otherwise a prompt has one part.
    The processor gets only decoded images, because it would fetch a string as an address or a path.
    """

    def __init__(
        self,
        processor: Any,
        encoder: Encoder,
        image_token: int | None,
        max_length: int,
        is_separable: bool,
        tick: Callable[[], None],
    ) -> None:
        self._processor = processor
        self._encoder = encoder
        self._image_token = image_token
        self._max_length = max_length
        self.is_separable = is_separable
        self._tick = tick
        self._placeholder: str | None = getattr(processor, "image_token", None)
        self._layouts: dict[str, _Layout] = {}  # By the digest of a separable image.
        # The prompts own the parts, so a withdrawn or failed item frees its pixels.
        self._held: weakref.WeakValueDictionary[object, Part] = weakref.WeakValueDictionary()

    @property
    def has_room(self) -> bool:
        """Whether to encode further prompts before the model has read the earlier ones."""
        return len(self._held) < _AHEAD_PARTS and self._held_bytes() < _AHEAD_BYTES

    def encode(self, request: Generate) -> PromptImages | None:
        """None for a prompt without images."""
        self._check_placeholders(request)
        if not request.images:
            return None
        check_sizes(request.images)
        parts = self._separate(request.images) if self.is_separable else [self._part(request.context, request.images)]
        texts = [text for part in parts for text in part.layout.texts]
        tokens = self._expand(request.context, texts) if texts else parts[0].tokens
        positions = (at for at in reversed(range(len(tokens))) if tokens[at] == self._image_token)
        return PromptImages(request.images, tuple(parts), tokens, next(positions, len(tokens) - 1) + 1)

    def pixels(self, part: Part) -> dict[str, Any]:
        """The processor's output for the part, on the CPU and without the tokens."""
        return part.pixels or self._process(part.context, part.files)[1]

    def release(self, part: Part) -> None:
        if part.pixels:
            part.pixels = None
            del self._held[part.key]

    def arguments_without_pixels(self, images: PromptImages, length: int) -> dict[str, Any]:
        """For a separable model's pass over the prompt's first `length` tokens."""
        layouts = [part.layout for part in images.parts]
        arguments = {}
        for name in layouts[0].types:
            types = {token: kind for layout in layouts for token, kind in layout.types[name].items()}
            arguments[name] = torch.tensor([[types.get(token, 0) for token in images.tokens[:length]]])
        if layouts[0].grid is not None:
            arguments[_GRID] = torch.cat([layout.grid for layout in layouts])
        return arguments

    def _check_placeholders(self, request: Generate) -> None:
        if self._placeholder and (count := request.context.count(self._placeholder)) != len(request.images):
            raise EngineError(
                Code.UNSUPPORTED,
                f"the number of placeholders {self._placeholder} in the prompt is {count}, "
                f"but that of its images is {len(request.images)}",
            )
        # The processor refuses these too, but it does not see every prompt.
        for name in ("video_token", "audio_token") if request.images else ():
            if (other := getattr(self._processor, name, None)) and other in request.context:
                raise EngineError(Code.UNSUPPORTED, f"the prompt has {other}, but video and sound are not supported")

    def _separate(self, files: tuple[ImageFile, ...]) -> list[Part]:
        """Stops at twice the model's context, since the tokens of a whole prompt could fill the memory too."""
        parts, length = [], 0
        for file in files:
            parts.append(part := self._part(self._placeholder or "", (file,)))
            if not part.layout.texts:
                raise EngineError(Code.UNSUPPORTED, "the processor does not fit the model: it expands no placeholder")
            if (length := length + part.layout.length) > 2 * self._max_length:
                raise EngineError(
                    Code.UNSUPPORTED,
                    f"the prompt has {length} tokens after image {len(parts)} of {len(files)}, and leaves no room in "
                    f"the model's context of {self._max_length}; lower the image size with processor_args",
                )
            self._layouts[file.digest] = self._layouts.pop(file.digest, part.layout)
            if len(self._layouts) > _MAX_LAYOUTS:
                del self._layouts[next(iter(self._layouts))]
        return parts

    def _part(self, context: str, files: tuple[ImageFile, ...]) -> Part:
        if part := self._held.get((files, None)) or self._held.get((files, context)):
            return part
        if layout := self._layouts.get(files[0].digest):  # The model probably still has its state or its features.
            return Part(files, context, layout)
        part, pixels = self._process(context, files)
        if pixels and self._held_bytes() + size_bytes(pixels) <= _MAX_HELD_BYTES:
            part.pixels, self._held[part.key] = pixels, part
        return part

    def _process(self, context: str, files: tuple[ImageFile, ...]) -> tuple[Part, dict[str, Any]]:
        output = self._guarded_output(context, files)
        self._tick()
        tokens = tuple(output.pop("input_ids")[0].tolist())
        output.pop("attention_mask", None)
        texts = [place["replacement"] for places in output.pop("text_replacement_offsets", ()) for place in places]
        # Any other output, such as a mask for cross-attention, may depend on the text.
        is_general = self.is_separable or set(output) <= set(self._processor.image_processor.model_input_names)
        has_texts = self._placeholder and len(texts) == len(files)
        if not (is_general and has_texts and self._expand(context, texts) == tokens):
            texts = []
        names = [name for name in output if name.endswith("type_ids")]
        types = {name: dict(zip(tokens, output[name][0].tolist(), strict=True)) for name in names}
        layout = _Layout(texts, len(tokens), types, output.get(_GRID))
        return Part(files, context, layout, () if texts else tokens), output

    def _guarded_output(self, context: str, files: tuple[ImageFile, ...]) -> dict[str, Any]:
        """A second attempt gets the memory of the held pixels, so that a failure does not depend on other prompts."""
        while True:
            try:
                with _limited_memory(_MAX_BYTES - self._held_bytes()):
                    return self._output(context, files)
            except EngineError:
                raise
            except Exception as error:
                if not is_out_of_memory(error):
                    raise as_engine_error(error, Code.UNSUPPORTED).within("the processor refuses the images") from error
            if not self._held:
                raise EngineError(
                    Code.UNSUPPORTED,
                    f"the processor needs more than {_MAX_BYTES / (1 << 30):g} GiB for this prompt; "
                    "scale its images down, or lower the image size with processor_args",
                )
            for part in list(self._held.values()):
                self.release(part)

    def _output(self, context: str, files: tuple[ImageFile, ...]) -> dict[str, Any]:
        decoded = {file: decode(file) for file in dict.fromkeys(files)}
        output = self._processor(
            text=[context],
            images=[[decoded[file] for file in files]],
            add_special_tokens=self._encoder.adds_special_tokens(context),
            return_text_replacement_offsets=True,
            return_tensors="pt",
        )
        return dict(output)

    def _held_bytes(self) -> int:
        return sum(size_bytes(part.pixels) for part in self._held.values())

    def _expand(self, context: str, texts: list[str]) -> Tokens:
        first, *rest = context.split(self._placeholder)
        expanded = first + "".join(text + part for text, part in zip(texts, rest, strict=True))
        add = self._encoder.adds_special_tokens(context)
        return tuple(self._processor.tokenizer.encode(expanded, add_special_tokens=add))


@contextlib.contextmanager
def _limited_memory(max_bytes: int) -> Iterator[None]:
    """A client's settings can enlarge an image without bound, and each family has other names and units for them."""
    soft, hard = resource.getrlimit(resource.RLIMIT_DATA)
    if pages := kernel_text(Path("/proc/self/statm")).split()[5:6]:
        limit = int(pages[0]) * resource.getpagesize() + max_bytes
        resource.setrlimit(resource.RLIMIT_DATA, (limit if soft == resource.RLIM_INFINITY else min(limit, soft), hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, (soft, hard))
