# Opens the descriptors 3 and 4 for the command's output, with a copy in the file `_log` after the name of the pod.
mkdir -p "${_log%/*}" && echo "vcsched: $VCSCHED_POD starts at $(date -u +%FT%TZ)" >>"$_log" ||
  fail "cannot write $_log as user $(id -u); on a new volume, --fs-group $(id -g) gives all its files to your group"
mkfifo /vcsched/.output && command -v tee >/dev/null || fail "keeping the output needs mkfifo and tee in the image"
(trap '' HUP INT QUIT TERM USR1 USR2; exec tee -a "$_log" </vcsched/.output) & _tee=$!
_helpers="$_helpers $_tee"
exec 3>/vcsched/.output 4>&3; rm /vcsched/.output
