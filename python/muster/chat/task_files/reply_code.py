"""Takes the code from a chat reply, and runs a problem's tests on it.

One block is the answer, and runs whole. The other blocks supply only the names that it would otherwise lack.
Python's parser decides where code ends, so a fence or an end token inside a string is no boundary.
"""

import ast
import builtins
import contextlib
import itertools
import re
import symtable
import sys
import textwrap
import warnings
from collections.abc import Iterator
from typing import Any, NamedTuple

# Without these limits, a reply that loops takes quadratic time.
_MAX_ATTEMPTS = 16  # To find the end of one block.
_MAX_BARE_BLOCKS = 64

_CODE = r"(?:(?:def|class|import|from|return) |[@#]\w|[\w.]+ ?[=(])"
_OPENING = re.compile(
    rf"(?P<fence>```+|~~~+)[ \t]*(?:(?:(?i:python3?|py)[ \t]+)?(?=(?:def|class|import|from|return) )"
    rf"|(?P<info>[^`\n]*)(?:\n|\Z))(?P<is_code>(?=\s*(?:{_CODE}|# )))?"
)
_LINE_FENCE = re.compile(r"^[ \t]*```.*\n?", re.MULTILINE)
_CHUNK = re.compile(r"^[ \t]*(?:(?P<keyword>def|class|import|from) |\w+ = )", re.MULTILINE)
_STATEMENT = re.compile(r"^(def|class|import|from) ", re.MULTILINE)
_SENTENCE = re.compile(r"^(?:[A-Z][a-z']*[,:!]? [A-Za-z`]|[A-Z][a-z]*$)", re.MULTILINE)
_END_TOKEN = re.compile(r"<[|｜][\w▁]{1,40}[|｜]>.*|(?:</?[\w|:]{1,40}>|\[\|\w{1,40}\|\]){1,64}[ \t]*$")
_FUTURE = re.compile(r"^from __future__ import .*\n", re.MULTILINE)
_FUNCTIONS = (ast.FunctionDef, ast.AsyncFunctionDef)


def _parse(code: str) -> ast.Module | int:
    """The tree, or else the number of the line with the error. It accepts `return` outside a function."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(code)
    except SyntaxError as error:
        return error.lineno or 1
    except (ValueError, RecursionError, MemoryError):
        return 1


def _nodes(code: str) -> list[ast.stmt]:
    """Empty if the code does not parse."""
    tree = _parse(code)
    return [] if isinstance(tree, int) else tree.body


def _leading_code(text: str) -> str:
    """The code before an end token, a sentence or any other unindented line that is not Python.

    An indented line with an error is kept, because a part of a function must not be tested as the whole.
    """
    lines = text.split("\n")
    first = next((line for line in lines if line.strip()), "")
    if margin := first[: len(first) - len(first.lstrip())]:
        inside = itertools.takewhile(lambda line: line.startswith(margin) or not line.strip(), lines)
        lines = [line.removeprefix(margin) for line in inside]
    whole = "\n".join(lines)
    if (sentence := _SENTENCE.search(whole)) and _nodes(whole[: sentence.start()]):
        return whole[: sentence.start()]
    kept = list(lines)
    for _ in range(_MAX_ATTEMPTS):
        tree = _parse("\n".join(kept))
        if isinstance(tree, ast.Module):
            if len(kept) < len(lines) and (not tree.body or lines[len(kept)].startswith((" ", "\t"))):
                break
            ends = (node.lineno - 1 for node in tree.body if _SENTENCE.match(kept[node.lineno - 1]))
            return "\n".join(kept[: next(ends, None)])
        del kept[tree:]
        if token := _END_TOKEN.search(kept[-1]):
            lines = kept = [*kept[:-1], kept[-1][: token.start()]]
        else:
            kept = kept[:-1]
    # It does not compile, so it ends at the next unindented line.
    return re.split(r"(?<=\S)\s*?\n(?=[^\s)#])", whole, maxsplit=1)[0]


def _starts_line(text: str, position: int) -> bool:
    return not text[text.rfind("\n", 0, position) + 1 : position].strip(" \t")


def _block_at(reply: str, start: int, fence: str) -> tuple[str, int]:
    """The code of a fenced block, and the position of its closing fence."""

    def code_until(end: int) -> str:
        code = textwrap.dedent(reply[start:end]).rstrip()
        head, newline, last = code.rpartition("\n")
        return code if _nodes(code) else head + newline + _END_TOKEN.sub("", last)

    marks = re.compile(f"{fence[0]}{{3,}}")
    usual = next((one.start() for one in marks.finditer(reply, start) if _starts_line(reply, one.start())), len(reply))
    # The block ends earlier if a fence follows the code on its line, and later if the usual one is in a string.
    limit = len(reply) if re.search("\"{3}|'{3}", reply[start:usual]) else usual
    others = [one.start() for one in itertools.islice(marks.finditer(reply, start, limit), _MAX_ATTEMPTS)]
    for end in dict.fromkeys([usual, *others]):
        if _nodes(code := code_until(end)):
            is_closed = end < len(reply) and _starts_line(reply, end)
            return (code if is_closed else _leading_code(code)), end
    end = next((end for end in others if end < usual and reply.startswith(f"{fence}\n", end)), usual)
    return (code_until(end) if end < len(reply) else _leading_code(reply[start:])), end


def _fenced_blocks(reply: str) -> Iterator[str]:
    position, closing = 0, -1
    while match := _OPENING.search(reply, position):
        fence, info, start = match["fence"], (match["info"] or "").strip(), match.start()
        before = reply[reply.rfind("\n", 0, start) + 1 : start].strip(" \t")
        is_code = match["is_code"] is not None
        if start == closing:  # The next block can open although this one was never closed.
            opens = info.lower() in ("python", "python3", "py") and is_code
        elif not before:  # Tildes may underline a heading.
            opens = fence[0] == "`" or is_code or info.isalnum()
        else:  # A sentence may mention a fence, or quote something between two.
            opens = (is_code or before.endswith(":")) and before.count(fence) % 2 == 0 and " " not in info
            opens = opens and not reply[match.end() :].lstrip().startswith(fence)
        position = match.end("fence")
        if opens:
            code, closing = _block_at(reply, match.end(), fence)
            position = closing
            yield code


def _bare_blocks(reply: str) -> Iterator[str]:
    """The stretches of code between the sentences, regardless of any fences."""
    position = 0
    while match := _CHUNK.search(reply, position):
        start = match.start()
        following = None if match["keyword"] else _STATEMENT.search(reply, start)
        code = _leading_code(reply[start : following.start() if following else None])
        yield code
        position = start
        for _ in code.rstrip().split("\n"):
            position = reply.find("\n", position) + 1 or len(reply)


class _Statement(NamedTuple):
    """A statement at the top level of a block, with its global names."""

    node: ast.stmt
    block: int
    binds: set[str]
    changes: set[str]  # As in `table[0] = 1` or `table.append(1)`.
    uses: set[str]
    runs: set[str]  # Those of `uses` that it needs at once, and not only in the body of a function.


def _outside_functions(node: ast.AST) -> Iterator[ast.AST]:
    pending = [node]
    while pending:
        yield (node := pending.pop())
        for child in ast.iter_child_nodes(node):
            is_body = isinstance(child, ast.stmt) if isinstance(node, _FUNCTIONS) else isinstance(node, ast.Lambda)
            if not is_body:
                pending.append(child)


def _globals_in(table: symtable.SymbolTable) -> set[str]:
    own = {symbol.get_name() for symbol in table.get_symbols() if symbol.is_global()}
    return own.union(*map(_globals_in, table.get_children()))


def _changed_name(node: ast.AST) -> str:
    if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call) and isinstance(node.value.func, ast.Attribute):
        node = node.value.func
    elif not isinstance(node, ast.Subscript | ast.Attribute) or isinstance(node.ctx, ast.Load):
        return ""
    while isinstance(node, ast.Subscript | ast.Attribute):
        node = node.value
    return node.id if isinstance(node, ast.Name) else ""


def _statements(code: str, block: int = -1) -> Iterator[_Statement]:
    for node in _nodes(code):
        with contextlib.suppress(SyntaxError, ValueError, RecursionError), warnings.catch_warnings(action="ignore"):
            source = ast.unparse(node)
            if source.startswith("if __name__ == "):  # The tests do not run it.
                continue
            table = symtable.symtable(source, "reply", "exec")
            binds = {one.get_name() for one in table.get_symbols() if one.is_assigned() or one.is_imported()}
            uses = {one.get_name() for one in table.get_symbols() if one.is_referenced()}
            uses = uses.union(*map(_globals_in, table.get_children()))
            parts = list(_outside_functions(node))
            runs = uses & {part.id for part in parts if isinstance(part, ast.Name)}
            yield _Statement(node, block, binds, set(map(_changed_name, parts)) - {""}, uses, runs)


def _reach(names: set[str], statements: list[_Statement]) -> set[str]:
    """These names, and all that their definitions use, directly or not."""
    found, new = set(names), names
    while new:
        new = {name for one in statements if new & (one.binds | one.changes) for name in one.uses} - found
        found |= new
    return found


def _is_example(statement: _Statement, others: list[_Statement], function: str) -> bool:
    """Whether running it would call the function, read input, assert something or exit."""
    for part in _outside_functions(statement.node):
        if isinstance(part, ast.Assert) or (isinstance(part, ast.Attribute) and part.attr in ("stdin", "argv", "exit")):
            return True
    return bool(_reach(statement.runs, others) & {function, "input", "exit", "quit"})


def _definition(name: str, others: list[_Statement], answer: int, function: str) -> list[_Statement]:
    """The statements of one block that give the name its value."""
    binders = [one for one in others if name in one.binds]
    # A later function corrects an earlier one, but a later variable or import usually belongs to an example.
    functions = [one for one in binders if isinstance(one.node, (*_FUNCTIONS, ast.ClassDef))]
    earlier = [one for one in binders if one.block < answer]
    for chosen in [*reversed(functions), *reversed(earlier), *binders]:
        if _is_example(chosen, others, function):
            continue
        if not isinstance(chosen.node, ast.Assign | ast.AnnAssign | ast.AugAssign | ast.For | ast.While):
            return [chosen]
        steps = (one for one in others if one.block == chosen.block and name in one.binds | one.changes)
        return [one for one in steps if not _is_example(one, others, function)]
    return []


def _binds_unseen(node: ast.stmt) -> bool:
    """Whether it is an import that can supply any name, or that makes annotations need none."""
    if not isinstance(node, ast.ImportFrom) or node.module not in sys.stdlib_module_names:
        return False
    return node.names[0].name == ("annotations" if node.module == "__future__" else "*")


def _with_definitions(code: str, blocks: list[str], answer: int, function: str) -> str:
    """Adds what `code` lacks from the blocks other than `answer`. Each addition precedes as much of it as it can."""
    own = list(_statements(code))
    known = {function, *dir(builtins)}.union(*(one.binds for one in own))
    missing = {name for one in own for name in one.uses} - known
    if not missing:
        return code
    texts = {(index < answer, block): index for index, block in enumerate(blocks) if index != answer}
    others = [one for (_, text), index in texts.items() for one in _statements(_leading_code(text), index)]
    others.sort(key=lambda one: one.block)
    needed: set[ast.stmt] = set()
    while missing:
        known |= missing
        found = [_definition(name, others, answer, function) for name in missing]
        needed.update(one.node for steps in found for one in steps)
        if not all(found):
            needed.update(one.node for one in others if _binds_unseen(one.node))
        missing = {name for steps in found for one in steps for name in one.uses} - known

    added = [one for one in others if one.node in needed]
    added.sort(key=lambda one: not isinstance(one.node, ast.Import | ast.ImportFrom))
    defined_at = {name: one.node.end_lineno or 0 for one in reversed(own) for name in one.binds}
    lines = ["", *(f"{line}\n" for line in code.split("\n"))]
    for one in added:
        after = max((defined_at.get(name, 0) for name in _reach(one.runs, own + added)), default=0)
        lines[after] += f"{ast.unparse(one.node)}\n"
    return "".join(lines)


class _Answer(NamedTuple):
    blocks: list[str]
    block: int  # The one that answers.
    is_body: bool = False  # It lacks the function's signature.


def _is_stub(body: list[ast.stmt]) -> bool:
    parts = (node.value if isinstance(node, ast.Expr) else node for node in body)
    return all(isinstance(part, ast.Pass | ast.Constant) for part in parts)


def _defines(block: str, function: str) -> bool:
    """True even if the definition has an error. False for a method, and for a mere signature or docstring."""
    if not re.search(rf"^[ \t]*def {re.escape(function)}\b", block, re.MULTILINE):
        return False
    if not _nodes(block):
        return not any(_nodes(block.rstrip() + body) for body in (" pass", ": pass")) or "\n " in block.rstrip()
    binders = [one.node for one in _statements(block) if function in one.binds]
    return any(not isinstance(node, _FUNCTIONS) or not _is_stub(node.body) for node in binders)


def _is_body(block: str) -> bool:
    return any(isinstance(part, ast.Return) for node in _nodes(block) for part in _outside_functions(node))


def _fenced_answer(blocks: list[str], function: str) -> _Answer | None:
    for index in reversed(range(len(blocks))):
        if _defines(blocks[index], function):
            return _Answer(blocks, index)
    return next((_Answer(blocks, index, True) for index, block in enumerate(blocks) if _is_body(block)), None)


def _find_answer(reply: str, function: str) -> _Answer:
    fenced = list(_fenced_blocks(reply))
    answer = _fenced_answer(fenced, function)
    if not answer or not _nodes(answer.blocks[answer.block]):
        # A stray fence may have misled that reading, so try pairs of those that begin a line.
        other = _fenced_answer([textwrap.dedent(block) for block in _LINE_FENCE.split(reply)[1::2]], function)
        if other and _nodes(other.blocks[other.block]):
            return other
    if answer:
        return answer
    bare = list(itertools.islice(_bare_blocks(reply), _MAX_BARE_BLOCKS))
    # Without fences, a later definition is often that of a model that failed to stop.
    if found := [index for index, block in enumerate(bare) if _defines(block, function)]:
        return _Answer(bare, next((index for index in found if _nodes(bare[index])), found[0]))
    if _is_body(start := _leading_code(reply)):
        return _Answer([start, *bare], 0, True)
    blocks = fenced or bare
    for index, block in enumerate(blocks):  # As in `f = lambda: 1`.
        if function in block and any(function in one.binds for one in _statements(block)):
            return _Answer(blocks, index)
    return _Answer(fenced or [textwrap.dedent(reply)], 0, True)


def _program(reply: str, doc: dict[str, Any]) -> str:
    function = doc["entry_point"]
    blocks, answer, is_body = _find_answer(re.sub(r"\r\n?", "\n", reply), function)
    code = textwrap.indent(blocks[answer], "    ") if is_body else blocks[answer]
    futures = _FUTURE.findall(code)
    # The prompt supplies the imports and helpers that a reply may leave out.
    code = _with_definitions(f"{doc['prompt']}\n{_FUTURE.sub('', code)}\n", blocks, answer, function)
    return "".join([*futures, *_FUTURE.findall(code), _FUTURE.sub("", code)])


def programs(replies: list[list[str]], docs: list[dict[str, Any]]) -> list[list[str]]:
    return [[_program(reply, doc) for reply in own] for own, doc in zip(replies, docs, strict=True)]


def pass_at_1(references: list[str], predictions: list[list[str]]) -> Any:
    import evaluate

    return evaluate.load("code_eval").compute(references=references, predictions=predictions, k=[1])[0]
