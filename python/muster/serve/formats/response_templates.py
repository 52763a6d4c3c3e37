"""muster's own descriptions of how models write reasoning and calls, in transformers' `response_template` format.

A pattern never begins with white space, because the parser would try it at each character of a long run.
"""

import re

from muster.serve.settings import Json

_NAMED_CALL = {"type": "function", "function": {"name": "{name}", "arguments": "{content}"}}
_CHATML_ANCHOR = "<|im_start|>assistant\n"


def _thinking(opening: str, closing: str) -> Json:
    """It counts only at the start of a reply, so that an answer can quote the tag."""
    tag = re.escape(opening)
    return {"open_pattern": rf"{tag}(?<=\A\s*{tag})", "close": closing}


def reasoning_only(marker: str) -> Json:
    """For a model without calls, whose thinking ends at a marker such as </think>."""
    fields = {"reasoning_content": _thinking(marker.replace("/", ""), marker), "content": {}}
    return {"start_anchor": _CHATML_ANCHOR, "fields": fields}


_QWEN_JSON = {
    "start_anchor": _CHATML_ANCHOR,
    "fields": {
        "reasoning_content": _thinking("<think>", "</think>"),
        "tool_calls": {
            "open": "<tool_call>",
            "close_pattern": r"</tool_call>(?<=\}\s*</tool_call>)",
            "repeats": True,
            "content": "json",
            "transform": {"type": "function", "function": "{content}"},
        },
        "content": {"close": "<|im_end|>"},
    },
}

# Only one line break on each side belongs to the tags. Text outside a parameter matches without a key, which makes
# the call malformed instead of losing an argument.
_XML_PARAMETER = r"<parameter=(?P<key>[^>\n]+)>\n?(?P<value>.*?)\n?</parameter>(?=\s*(?:<parameter=|\Z))|\S"
_QWEN_XML = {
    "start_anchor": _CHATML_ANCHOR,
    "fields": {
        "reasoning_content": _thinking("<think>", "</think>"),
        "tool_calls": {
            "open_pattern": r"<tool_call>\s*<function=(?P<name>[^>\n]+)>",
            "close_pattern": r"</function>\s*</tool_call>",
            "repeats": True,
            "content": "xml-inline",
            "content_args": {"tag_pattern": _XML_PARAMETER},
            "transform": _NAMED_CALL,
        },
        "content": {"close": "<|im_end|>"},
    },
}

_GEMMA_4 = {
    "start_anchor": ["<|turn>model\n", "<tool_response|>"],
    "fields": {
        "reasoning_content": {"open": "<|channel>thought\n", "close": "<channel|>"},
        "tool_calls": {
            "open_pattern": r"<\|tool_call>call:(?P<name>[^{\s]+)(?=\{)",
            "close": "<tool_call|>",
            "repeats": True,
            "content": "json",
            "content_args": {"unquoted_keys": True, "string_delims": [['<|"|>', '<|"|>']]},
            "transform": _NAMED_CALL,
        },
        "content": {"close": ["<turn|>", "<|tool_response>"]},
    },
}

# A call is a whole reply. Other JSON is content.
_LLAMA_3 = {
    "start_anchor": "<|start_header_id|>assistant<|end_header_id|>\n\n",
    "fields": {
        "tool_calls": {
            "open_pattern": (
                r"\A\s*(?:<\|python_tag\|>)?"
                r'(?=\{\s*(?:"type":\s*"function",\s*)?"name":\s*"[^"]*",\s*"parameters")'
            ),
            "close": ["<|eot_id|>", "<|eom_id|>"],
            "repeats": True,
            "content": "json",
            "transform": {
                "type": "function",
                "function": {"name": "{content.name}", "arguments": "{content.parameters}"},
            },
        },
        "content": {"close": ["<|eot_id|>", "<|eom_id|>"]},
    },
}

# The recipient of a call stands before or after the channel.
_HARMONY_RECIPIENT = r" to=functions\.(?P<name>[^\s<]+)"
_HARMONY_CHANNEL = r"<\|channel\|>\w+"
_HARMONY_BODY = r" ?(?:<\|constrain\|>)?\w*<\|message\|>"
_HARMONY_ANSWER = rf"<\|channel\|>(?:final|commentary){_HARMONY_BODY}"
_GPT_OSS = {
    "start_anchor": "<|start|>assistant",
    "fields": {
        "reasoning_content": {"open": "<|channel|>analysis<|message|>", "close": "<|end|>"},
        "tool_calls": {
            "open_pattern": (
                f"(?:{_HARMONY_RECIPIENT}{_HARMONY_CHANNEL}|{_HARMONY_CHANNEL}{_HARMONY_RECIPIENT}){_HARMONY_BODY}"
            ),
            "close": ["<|call|>", "<|end|>"],
            "repeats": True,
            "content": "json",
            "transform": _NAMED_CALL,
        },
        "content": {"close_pattern": rf"<\|(?:end|return)\|>|<\|start\|>assistant|{_HARMONY_ANSWER}"},
    },
}

# By their names for --response_template, in the order in which they are tried.
RESPONSE_TEMPLATES: dict[str, Json] = {
    "qwen-json": _QWEN_JSON,
    "qwen-xml": _QWEN_XML,
    "gemma4": _GEMMA_4,
    "llama3": _LLAMA_3,
    "gpt-oss": _GPT_OSS,
}
