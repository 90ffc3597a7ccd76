"""Makes all pods of a Slurm script use the same timestamp in file names: the time of submission.

Under Slurm, `OUT=runs/$(date +%H%M%S)` runs once. Here each pod would read its own clock and write to a different
folder.
"""

import re
import time

from vcsched.cli.submit.script import Script

_DATE = re.compile(r"(?:\$\(|`)\s*(?:/usr)?(?:/bin/)?date(?=(\s[^)`\n]*))")
_ASSIGNMENT = re.compile(r"\s*(?:(?:export|local|readonly|declare|then|else|do|-\w+|\S+\)|\{)\s+)*(\w+)\+?=")
_MESSAGE = re.compile(r"\b(?:echo|printf)\s[^>]*$")
_ONLY_PRINTS = re.compile(r"\b(?:echo|printf)\s[^;&|>`\n]*(?=$|;|>&2)", re.MULTILINE)
_IN_NAME = re.compile(r"[\w/.=-][\"']?$")
_FORMAT = re.compile(r"\+.*%|\s(?:-u?I|--iso|--rfc-3339)")
_OWN_TIME = re.compile(r"\s(?:-u?[dr]|--date|--reference)(.*)")
_LOOP = re.compile(r"(?:^|[;&])\s*(do|done)\b", re.MULTILINE)
_FUNCTION = re.compile(
    r"^([ \t]*)(?:function +[\w-]+(?: *\(\))?|[\w-]+ *\(\))\s*\{(?:[^\n]*;\s*\} *$|.*?^\1\})", re.MULTILINE | re.DOTALL
)


def with_fixed_stamps(script: Script) -> tuple[Script, list[str]]:
    """Pin each `date` call that builds a name, such as `runs/$(date +%H%M%S)`, to the time of submission.

    Return the changed script, and a warning for each such call that cannot be changed. The calls get the option
    `-d @SECONDS`, which both GNU and BusyBox accept, so the pod still formats the time in its own time zone.
    """
    code, option = script.aligned_code, f" -d @{int(time.time())}"
    functions = [range(*each.span()) for each in _FUNCTION.finditer(code)]
    text, warnings, assigned = script.text, list[str](), set[tuple[str, str]]()
    for found in _DATE.finditer(code):
        before, arguments = code[: found.start()], found[1]
        statement = re.split(r"[;&|]", before.rpartition("\n")[2])[-1]
        variable = assignment[1] if (assignment := _ASSIGNMENT.match(statement)) else ""
        if not _makes_a_name(code, statement, variable, arguments):
            continue
        if _OWN_TIME.search(arguments):
            obstacle = "it counts from the pod's clock"
        elif _is_timer(code, statement, variable, arguments):
            obstacle = "it may also be a timer"
        elif (
            _is_in_loop(before)
            or any(found.start() in each for each in functions)
            or (statement, arguments) in assigned
        ):
            obstacle = "it may have to give a new time more than once"
        else:
            at = found.end() + len(text) - len(script.text)
            text = text[:at] + option + text[at:]
            assigned.update([(statement, arguments)] if variable else [])
            continue
        line = before.count("\n") + 1
        warnings.append(
            f"{script.path}:{line}: {variable or '`date`'} may differ between the pods, and is left so since "
            f"{obstacle}; name a shared folder after $SLURM_JOB_ID"
        )
    return script._replace(text=text), warnings


def _makes_a_name(code: str, statement: str, variable: str, arguments: str) -> bool:
    """Return whether a `date` call in a script builds a name, as of a folder, rather than a timer or a message.

    - `code`: the whole script, without comments.
    - `statement`: the text of the enclosing shell command, up to the call.
    - `variable`: the variable that this command assigns, or "".
    - `arguments`: the arguments of `date`.
    """
    own_time = _OWN_TIME.search(arguments)
    if not _FORMAT.search(arguments) or (own_time and re.search(r"[$@]|-u?r\b|--ref", own_time[0])):
        return False
    if _is_timer(code, statement, variable, arguments):
        return bool(variable and re.search(rf"[/_]\$\{{?{variable}\b", code))
    if not variable:
        return bool(_IN_NAME.search(statement)) and not _MESSAGE.search(statement)
    use = re.compile(rf"\$\{{?{variable}\b|\bexport\s.*\b{variable}\b")
    return not use.search(code) or bool(use.search(_ONLY_PRINTS.sub("", code)))


def _is_timer(code: str, statement: str, variable: str, arguments: str) -> bool:
    """Return whether a `date` call seems to measure elapsed time. Any of these is taken as a sign:

    - The result is used in arithmetic.
    - The result is passed to another `date`.
    - The call prints seconds, other than inside a name such as `run-$(date +%s)`.
    """
    if statement.count("((") > statement.count("))") or re.search(r"\b(let|expr)\s", statement):
        return True
    if variable and re.search(rf"\bdate\s[^)`\n]*\$\{{?{variable}\b[^)`\n]*%s", code):
        return True
    return "%s" in arguments and bool(_MESSAGE.search(statement) or not re.search(r"[\w/.-][\"']?$", statement))


def _is_in_loop(before: str) -> bool:
    words = _LOOP.findall(before)
    return words.count("do") > words.count("done")
