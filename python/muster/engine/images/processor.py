"""Turns a prompt with images into tokens and tensors, with the model's processor."""

import contextlib
import resource
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from muster.engine.base.cgroups import kernel_text
from muster.engine.base.errors import Code, EngineError, as_engine_error, is_out_of_memory
from muster.engine.base.requests import Generate, ImageFile
from muster.engine.images.decoding import decode
from muster.engine.scoring.encoding import Encoder, PromptImages
from muster.engine.scoring.sequences import Tokens

_MAX_EXPANSIONS = 1024
_MAX_GIB = 4  # Several float32 copies of the largest image.


class Processor:
    """Wraps a transformers processor. `image_token` is the id at which the model puts an image's features.

    The processor gets only decoded images, because it would fetch a string as an address or a path.
    """

    def __init__(self, processor: Any, encoder: Encoder, image_token: int | None) -> None:
        self._processor = processor
        self._encoder = encoder
        self._image_token = image_token
        self._placeholder: str | None = getattr(processor, "image_token", None)
        # By the digests of a prompt's images, the texts that replace its placeholders.
        self._expansions: dict[tuple[str, ...], list[str]] = {}

    def encode(self, request: Generate) -> PromptImages | None:
        """None for a prompt without images. It keeps no pixels, since those of a whole lease could fill the memory."""
        self._check_placeholders(request)
        if not request.images:
            return None
        tokens = self._tokens(request.context, request.images)
        positions = (at for at in reversed(range(len(tokens))) if tokens[at] == self._image_token)
        return PromptImages(request.images, request.context, tokens, next(positions, len(tokens) - 1) + 1)

    def tensors(self, context: str, files: tuple[ImageFile, ...], **arguments: Any) -> dict[str, Any]:
        """The model's arguments for the whole prompt, on the CPU."""
        decoded = {file: decode(file) for file in files}
        arguments |= {"add_special_tokens": self._encoder.adds_special_tokens(context), "return_tensors": "pt"}
        try:
            with _limited_memory():
                return dict(self._processor(text=[context], images=[[decoded[file] for file in files]], **arguments))
        except Exception as error:
            if is_out_of_memory(error):
                message = f"the processor needs more than {_MAX_GIB} GiB for this prompt; lower its image size"
                raise EngineError(Code.UNSUPPORTED, message) from None
            raise as_engine_error(error, Code.UNSUPPORTED).within("the processor refuses the images") from error

    def tensors_of(self, file: ImageFile) -> dict[str, Any]:
        """The model's arguments for one image without any text."""
        return self.tensors(self._placeholder or "", (file,))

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

    def _tokens(self, context: str, files: tuple[ImageFile, ...]) -> Tokens:
        """Further prompts with the same images need no decoding, if the processor only replaces placeholders."""
        digests = tuple(file.digest for file in files)
        if digests in self._expansions:
            return self._expand(context, self._expansions[digests])
        tensors = self.tensors(context, files, return_text_replacement_offsets=True)
        tokens = tuple(tensors["input_ids"][0].tolist())
        texts = [place["replacement"] for places in tensors.get("text_replacement_offsets", ()) for place in places]
        if self._placeholder and len(texts) == len(files) and self._expand(context, texts) == tokens:
            self._expansions[digests] = texts
            if len(self._expansions) > _MAX_EXPANSIONS:
                del self._expansions[next(iter(self._expansions))]
        return tokens

    def _expand(self, context: str, texts: list[str]) -> Tokens:
        first, *rest = context.split(self._placeholder)
        expanded = first + "".join(text + part for text, part in zip(texts, rest, strict=True))
        add = self._encoder.adds_special_tokens(context)
        return tuple(self._processor.tokenizer.encode(expanded, add_special_tokens=add))


@contextlib.contextmanager
def _limited_memory() -> Iterator[None]:
    """A client's settings can enlarge an image without bound, and each family has other names and units for them."""
    limits = resource.getrlimit(resource.RLIMIT_DATA)
    pages = kernel_text(Path("/proc/self/statm")).split()[5:6]
    if pages and limits[0] == resource.RLIM_INFINITY:
        resource.setrlimit(resource.RLIMIT_DATA, (int(pages[0]) * resource.getpagesize() + (_MAX_GIB << 30), limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_DATA, limits)
