# Runs the command with its output on the descriptors 3 and 4, forwards signals, and leaves its status in `_status`.

# A shell starts background commands with INT and QUIT ignored, and not every shell can undo that; GNU `env` can.
# shellcheck disable=SC3028 # BASH is set if bash runs this, which may be for the variables that `sh` would drop
env --default-signal=INT true 2>/dev/null &&
  set -- env --default-signal=INT,QUIT "${BASH:-sh}" ${BASH:+--posix} -c 'exec "$@"' vcsched "$@"
# shellcheck disable=SC2064 # each trap gets the name of its own signal
for _signal in HUP INT QUIT USR1 USR2; do trap "_again=1; kill -$_signal \$! 2>/dev/null" $_signal; done
# The node of a replaced pod sends SIGTERM when it returns, and the program must not save its older state then.
_stop_all() { [ -z "$_watcher" ] || _enforce; [ -z "$_grace_s" ] || _kill_later; _terminate; }
trap '_again=1 _stopped=1; _stop_all 2>/dev/null' TERM
(trap - INT QUIT; exec "$@" >&3 2>&4 3>&- 4>&-) & _child=$!
exec 3>&- 4>&- 2>/dev/null
# If a signal arrives just as the command ends, bash can reap the command without noting that, and would wait for ever.
# shellcheck disable=SC2005,SC2046,SC3028,SC3045 # only bash runs `jobs`, and `echo` joins its lines
_is_lost() { [ -n "$BASH" ] && [ ! -e /proc/$_child ] && [ -e /proc/$$ ] && _has "$(echo $(jobs -rp))" $_child; }
_status=
while _wait $_child; [ -n "$_again" ] && [ $_status -gt 128 ] && ! _is_lost; do :; done
trap '' HUP INT QUIT TERM USR1 USR2

# Bash may have lost the status of a command that the fence has killed.
[ -z "$_was_killed" ] || _status=137
# A command that was stopped does not succeed, or Kubernetes would count it as done after an eviction.
[ "$_status" != 0 ] || [ -z "$_stopped" ] || _status=143
# A container ends with its first process, so that waits for all that got SIGTERM, or they would lose their grace period.
_await $_awaited
