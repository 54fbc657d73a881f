#!/usr/bin/env python3
"""Generates man pages and bash completion from the programs' --help output.

usage: scripts/describe_programs.py BIN FOLDER

BIN is the directory containing covey, covey-bench and coveyd. Writes covey.1,
covey-bench.1, coveyd.8 and covey.bash to FOLDER.
"""

import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

# Where the packages have what the help names by its place in the sources.
INSTALLED = {
    "configs/single.conf": "/etc/covey/covey.conf",
    "configs/annotated.conf": "/usr/share/covey/annotated.conf",
    "bench/README.md": "/usr/share/doc/covey-client/README.md.gz",
}
PAGES = {
    "covey": (1, "covey-bench(1), coveyd(8)"),
    "covey-bench": (1, "covey(1)"),
    "coveyd": (8, "covey(1)"),
}
COMMAND_GROUP = re.compile(r"^Commands to .*:\n((?:  .*\n)+)\n", re.MULTILINE)
USAGE = re.compile(r"^[Uu]sage: (.*)\n", re.MULTILINE)
# Every command's help ends with this reminder, which a single page does not need.
GLOBAL_OPTIONS_NOTE = re.compile(r"\nGlobal options include .*", re.DOTALL)
TITLE = re.compile(r"([A-Z][\w ]*):|(\[.*\])")
LISTS = ("Options", "Positionals", "Exit codes")
# A name and, after two spaces or on the next lines, what it means.
ENTRY = re.compile(r"  (\S.*?)(?:  +(\S.*))?")
OPTION = re.compile(r"^  (?:-\w,)?(--[\w-]+)(?: ([^\s(]+))?", re.MULTILINE)

# "files" as the last word stands for the names of files.
COMPLETION = """\
# Bash completion for covey, generated from its --help output.
_covey() {{
  local command=covey words word offered i
  local everywhere="{everywhere}"
  for ((i = 1; i < COMP_CWORD; i++)); do
    case "$command ${{COMP_WORDS[i]}}" in
    {commands})
      command+=" ${{COMP_WORDS[i]}}" ;;
    esac
  done
  case "$command $3" in
    {values}
    *)
      case "$command" in
        {words}
      esac ;;
  esac
  if [[ $words == *files && $2 != -* ]]; then
    compopt -o filenames
    mapfile -t COMPREPLY < <(compgen -f -- "$2")
  else
    # Offer options only after a dash, so that they do not hide the commands.
    for word in ${{words%files}}; do
      [[ $word == -* && $2 != -* ]] || offered+=" $word"
    done
    mapfile -t COMPREPLY < <(compgen -W "$offered" -- "$2")
  fi
}}
complete -F _covey covey
"""


@dataclass
class Command:
    """A program, or a command of one: its name with those before it, and its help."""

    name: str
    about: str
    usage: str
    details: str
    # What the help ends with; commands of commands repeat it.
    notes: str
    commands: list["Command"]

    def all(self) -> Iterator["Command"]:
        """This one and those below it."""
        yield self
        for command in self.commands:
            yield from command.all()


def ask(program: Path, *words: str) -> Command:
    """The help of a program or a command, and of the commands below it."""
    done = subprocess.run([program, *words, "--help"], capture_output=True, text=True, check=True)
    # CLI11 lists these options in the order of their addresses, which varies.
    text = re.sub(
        r"(Excludes:|Needs:)((?: --[\w-]+)+)",
        lambda x: " ".join([x[1], *sorted(x[2].split())]),
        done.stdout,
    )
    about, usage, rest = USAGE.split(text, maxsplit=1)
    details, _, notes = rest.strip("\n").partition("\n\n\n")
    details, _, commands = details.partition("Subcommands:\n")
    commands += "".join(COMMAND_GROUP.findall(details))
    details = COMMAND_GROUP.sub("", details)
    names = re.findall(r"^  (\S+)", commands, re.MULTILINE)
    below = [ask(program, *words, name) for name in names]
    return Command(" ".join([program.name, *words]), about.strip(), usage, details, notes, below)


def escape(text: str) -> str:
    """Plain text for roff; what can be copied from the page stays what it is."""
    for source, installed in INSTALLED.items():
        text = text.replace(source, installed)
    for character, name in ("\\", "e"), ("-", "-"), ("'", "(aq"), ("^", "(ha"), ("~", "(ti"):
        text = text.replace(character, "\\" + name)
    return "\\&" + text if text.startswith(".") else text


def roff(text: str, heading: str) -> Iterator[str]:
    """Titles, lists of options, examples and sentences."""
    title, kind = "", "text"
    for line in text.splitlines():
        found = TITLE.fullmatch(line)
        before = kind
        if not line.startswith(" "):
            kind = "text"
        elif title in LISTS or title.startswith("[") or line.startswith("  -") or kind == "list":
            kind = "list"
        else:
            kind = "example"
        if "example" in (before, kind) and before != kind:
            yield from [".PP", ".RS 4", ".nf"] if kind == "example" else [".fi", ".RE", ".PP"]
        elif (before, kind) == ("list", "text"):
            yield ".PP"
        if found:
            title = found[1] or found[2]
            yield f'{heading} "{escape(title.upper() if found[1] and heading == ".SH" else title)}"'
        elif not line:
            title = ""
            yield ".PP"
        elif kind == "list" and not line.startswith("   "):
            entry = ENTRY.fullmatch(line)
            assert entry, line
            yield from [".TP", f"\\fB{escape(entry[1])}\\fR"]
            if entry[2]:
                yield escape(entry[2])
        else:
            yield escape(line[2:] if kind == "example" else line.strip())
    if kind == "example":
        yield from [".fi", ".RE"]


def roff_command(command: Command, notes_above: str) -> Iterator[str]:
    """A command, and those below it, without what is said of all."""
    yield f'.SS "{escape(command.usage)}"'
    yield escape(command.about) + "."
    details = re.sub(r"  -h,--help .*\n?", "", command.details)
    yield from roff(re.sub(r"Options:$", "", details.strip("\n")), ".PP\n.B")
    if command.notes != notes_above:
        yield ".PP"
        yield from roff(GLOBAL_OPTIONS_NOTE.sub("", command.notes), ".PP\n.B")
    for below in command.commands:
        yield from roff_command(below, command.notes)


def manual(program: Command) -> str:
    """A page of the manual."""
    section, others = PAGES[program.name]
    about = program.about.removeprefix(program.name).lstrip(": ")
    date = time.gmtime(int(os.environ.get("SOURCE_DATE_EPOCH", time.time())))
    lines = [
        f'.TH {program.name.upper()} {section} "{time.strftime("%Y-%m-%d", date)}" covey',
        ".SH NAME",
        f"{escape(program.name)} \\- {escape(re.split('[:,]', about)[0])}",
        ".SH SYNOPSIS",
        f".B {escape(program.usage)}",
        ".SH DESCRIPTION",
        *map(escape, program.about.splitlines()),
        *([".SH OPTIONS"] if program.details.startswith("  -") else []),
        *roff(program.details, ".SH"),
    ]
    if program.commands:
        lines.append(".SH COMMANDS")
    for command in program.commands:
        lines += roff_command(command, program.notes)
    if program.notes:
        lines += [".SH NOTES", *roff(program.notes, ".SH")]
    # Space before a heading is the heading's own.
    page = re.sub(r"(\.PP\n)+(?=\.(PP|TP|S[HS])\b)", "", "\n".join(lines) + "\n")
    page = re.sub(r"(?<=\n)(\.S[HS] .*\n)\.PP\n", r"\1", page)
    return f"{page}.SH SEE ALSO\n{others}\n"


def completion(program: Command) -> str:
    """What bash offers after the tabulator key: commands, options, and values that are known."""
    levels = re.search(r"Consistency levels: ([A-Z_,\s]+),", program.notes)
    assert levels, program.notes
    known = {"FILE": "files", "LEVEL": " ".join(levels[1].replace(",", " ").split())}
    values: list[str] = []
    words: list[str] = []
    for command in program.all():
        options = OPTION.findall(command.details)
        for name, value in options:
            if value and not value.endswith(":"):
                choices = " ".join(x for x in value.split("|") if "|" in value and ".." not in x)
                # Options of the program may follow any command.
                after = '"covey"*" ' if command is program else f'"{command.name} '
                values.append(f'{after}{name}") words="{known.get(value, choices)}" ;;')
        offered = [name for name, _ in options] + [x.name.split()[-1] for x in command.commands]
        if command is not program:
            offered.insert(0, "$everywhere")
        if command.usage.endswith(" FILE"):
            offered.append("files")
        words.append(f'"{command.name}") words="{" ".join(offered)}" ;;')
    return COMPLETION.format(
        everywhere=" ".join(name for name, _ in OPTION.findall(program.details)),
        commands=" | ".join(f'"{x.name}"' for x in program.all() if x is not program),
        values="\n    ".join(values),
        words="\n        ".join(words),
    )


def main() -> int:
    """Writes all files."""
    if len(sys.argv) != 3:
        print(__doc__, file=sys.stderr)
        return 2
    programs, folder = map(Path, sys.argv[1:])
    folder.mkdir(parents=True, exist_ok=True)
    for name, (section, _) in PAGES.items():
        program = ask(programs / name)
        (folder / f"{name}.{section}").write_text(manual(program))
        if program.commands:
            (folder / f"{name}.bash").write_text(completion(program))
    return 0


if __name__ == "__main__":
    sys.exit(main())
