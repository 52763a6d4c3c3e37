"""Generates the manual page and the shell completions from the help texts of `muster`."""

import gzip
import re
import shlex
from dataclasses import dataclass
from pathlib import Path

from cli_reference import Command, subcommands, walk

# An option's row: its names, its value, and a description that may continue on lines that are indented further.
OPTION = re.compile(r"^ {1,8}(-[\w-]+(?:, ?-[\w-]+)*)(?: (\S+(?: \S+)*))?((?:.*)(?:\n {9,}.*)*)", re.MULTILINE)

MANUAL_END = r""".SH FILES
.TP
.I ~/.local/state/muster
The state of the pool's processes, unless \fB\-\-state_dir\fR names another directory.
.TP
.IR /etc/muster/muster.toml ", " /etc/muster/worker.toml
The settings of muster.service and muster\-worker.service in the Debian package.
.TP
.I /var/lib/muster
The home directory of these services, which holds their state and downloaded models.
"""


@dataclass(frozen=True)
class Option:
    names: list[str]
    value: str  # Such as FILE or auto|cpu|cuda. Empty for a switch.
    description: str

    @property
    def choices(self) -> list[str]:
        return self.value.split("|") if re.fullmatch(r"[a-z][\w-]*(\|[a-z][\w-]*)+", self.value) else []


@dataclass(frozen=True)
class Help:
    command: Command
    text: str

    @property
    def name(self) -> str:
        return " ".join(self.command)

    @property
    def options(self) -> list[Option]:
        return [
            Option(re.split(", ?", names), value, " ".join(description.split()))
            for names, value, description in OPTION.findall(self.text)
        ]


def roff(text: str) -> str:
    escaped = text.replace("\\", r"\e").replace("-", r"\-").replace("'", r"\(aq")
    return re.sub(r"^\.", r"\\&.", escaped, flags=re.MULTILINE)


def manual_section(page: Help) -> str:
    """Options become tagged paragraphs. Other indented lines, such as examples, keep their layout."""
    lines = [f".SS {roff(page.name)}"]
    options = iter(page.options)
    for line in OPTION.sub("\0", page.text).splitlines():
        if line == "\0":
            option = next(options)
            tag = rf"\fB{roff(', '.join(option.names))}\fR \fI{roff(option.value)}\fR"
            lines += [".TP", tag, roff(option.description)]
        elif line.startswith(" "):
            lines += [".nf", roff(line), ".fi"]
        else:
            lines.append(roff(line) or ".PP")
    return "\n".join(lines) + "\n"


def manual(pages: list[Help], version: str) -> str:
    start = (
        f'.TH MUSTER 1 "" "muster {version}" "User Commands"\n.nh\n.ad l\n'
        ".SH NAME\nmuster \\- evaluate language models on a pool of lent machines\n"
        ".SH SYNOPSIS\n.B muster\n.I COMMAND\n.RI [ OPTIONS ]\n"
        ".SH COMMANDS\n"
    )
    return start + "".join(map(manual_section, pages)) + MANUAL_END


def shell_cases(pages: list[Help]) -> str:
    """Returns code for bash and zsh that sets `offers` from `name` (the command), `previous` and `current`."""
    lines = ['  case "$name $previous" in']
    for page in pages:
        for option in page.options:
            if option.value:
                pattern = "|".join(shlex.quote(f"{page.name} {name}") for name in option.names)
                lines.append(f"    {pattern}) offers={shlex.quote(' '.join(option.choices))} ;;")
    lines.append('    *) case "$name" in')
    for page in pages:
        flags = " ".join(name for option in page.options for name in option.names)
        commands = " ".join(subcommands(page.text))
        choose = f"if [[ $current = -* ]]; then offers={shlex.quote(flags)}; else offers={shlex.quote(commands)}; fi"
        lines.append(f"      {shlex.quote(page.name)}) {choose} ;;")
    return "\n".join([*lines, "    esac ;;", "  esac"])


def command_patterns(pages: list[Help]) -> str:
    return "|".join(shlex.quote(page.name) for page in pages)


def bash_completion(pages: list[Help]) -> str:
    return f"""# bash completion for muster, generated from its help texts.
_muster() {{
  local name=muster offers='' word current=${{COMP_WORDS[COMP_CWORD]}} previous=${{COMP_WORDS[COMP_CWORD-1]}}
  for word in "${{COMP_WORDS[@]:1:COMP_CWORD-1}}"; do
    case "$name $word" in {command_patterns(pages)}) name+=" $word" ;; esac
  done
{shell_cases(pages)}
  mapfile -t COMPREPLY < <(compgen -W "$offers" -- "$current")
}}
complete -o default -F _muster muster
"""


def zsh_completion(pages: list[Help]) -> str:
    return f"""#compdef muster
# zsh completion for muster, generated from its help texts.
local name=muster offers='' word current=$words[CURRENT] previous=$words[CURRENT-1]
for word in "${{(@)words[2,CURRENT-1]}}"; do
  case "$name $word" in {command_patterns(pages)}) name+=" $word" ;; esac
done
{shell_cases(pages)}
if [[ -n $offers ]]; then compadd -- ${{=offers}}; else _files; fi
"""


def write_help_files(stage: Path, version: str) -> None:
    pages = [Help(command, text) for command, text in walk(stage / "bin", ("muster",))]
    files = {
        "share/man/man1/muster.1.gz": gzip.compress(manual(pages, version).encode(), mtime=0),
        "share/bash-completion/completions/muster": bash_completion(pages).encode(),
        "share/zsh/vendor-completions/_muster": zsh_completion(pages).encode(),
    }
    for name, content in files.items():
        (stage / name).parent.mkdir(parents=True, exist_ok=True)
        (stage / name).write_bytes(content)
