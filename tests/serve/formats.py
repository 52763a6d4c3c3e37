"""Replies as the models of five families write them. They do not come from the templates under test."""

import json
from typing import Any

Arguments = dict[str, Any]

TOOL = {
    "type": "function",
    "function": {
        "name": "write-file",
        "description": "Writes a file.",
        "strict": True,
        "parameters": {
            "type": "object",
            "properties": {
                "text": {"type": "string"},
                "digits": {"type": "string"},
                "count": {"type": "integer"},
                "force": {"type": "boolean"},
                "options": {"type": "object"},
            },
        },
    },
}
NAME = "write-file"
THINKS = {"qwen-json", "qwen-xml", "gemma4", "gpt-oss"}


def _gemma(value: Any) -> str:
    if isinstance(value, dict):
        return "{" + ",".join(f"{key}:{_gemma(one)}" for key, one in value.items()) + "}"
    if isinstance(value, list):
        return "[" + ",".join(map(_gemma, value)) + "]"
    return f'<|"|>{value}<|"|>' if isinstance(value, str) else json.dumps(value)


def call(form: str, arguments: Arguments) -> str:
    text = json.dumps(arguments, ensure_ascii=False)
    values = {key: one if isinstance(one, str) else json.dumps(one) for key, one in arguments.items()}
    tags = "".join(f"<parameter={key}>\n{one}\n</parameter>\n" for key, one in values.items())
    return {
        "qwen-json": f'<tool_call>\n{{"name": "{NAME}", "arguments": {text}}}\n</tool_call>',
        "qwen-xml": f"<tool_call>\n<function={NAME}>\n{tags}</function>\n</tool_call>",
        "gemma4": f"<|tool_call>call:{NAME}{_gemma(arguments)}<tool_call|>",
        "llama3": f'<|python_tag|>{{"name": "{NAME}", "parameters": {text}}}',
        "gpt-oss": f"<|channel|>commentary to=functions.{NAME} <|constrain|>json<|message|>{text}",
    }[form]


def thinking(form: str, text: str) -> str:
    """The prompt of qwen-xml has opened it."""
    return {
        "qwen-json": f"<think>\n{text}\n</think>\n\n",
        "qwen-xml": f"{text}\n</think>\n\n",
        "gemma4": f"<|channel>thought\n{text}<channel|>",
        "llama3": "",
        "gpt-oss": f"<|channel|>analysis<|message|>{text}<|end|><|start|>assistant",
    }[form]


def answer(form: str, text: str) -> str:
    return f"<|channel|>final<|message|>{text}" if form == "gpt-oss" else text
