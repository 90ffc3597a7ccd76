# Writes the first argument to the file `_script`, and puts the words that run it in its place: `_interpreter`, which is
# quoted for the shell and may be empty, and the file. `_needed` is the program that runs it, if one is known.
mkdir -p "${_script%/*}" && rm -f "$_script" && printf %s "$1" >"$_script" && chmod +x "$_script" && shift || exit

# `_word` is how the user has named the script, if that can also mean a program of the container.
if [ -n "$_word" ] && _own=$(command -v "$_word") && [ -f "$_own" ] && [ -x "$_own" ]; then
  [ "$(cat "$_own")" = "$(cat "$_script")" ] ||
    printf 'vcsched: the container has its own %s, which runs; --script %s runs your local one\n' "$_word" "$_word" >&2
  set -- "$_own" "$@"
else
  [ -z "$_needed" ] || command -v "$_needed" >/dev/null ||
    fail "the image has no $_needed to run ${_script#/vcsched/}; change the script's first line, or the image"
  eval "set -- $_interpreter \"\$_script\" \"\$@\""; _is_sent=1
fi
