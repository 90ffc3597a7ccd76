# Gives each program of a shell script one SIGTERM, and time to save its work. Slurm by default signals only the script,
# so scripts for it forward the signal with a trap. Other scripts forward nothing, and their programs need it from here.

_is_shell() { case $(readlink /proc/$1/exe) in *sh|*/busybox) ;; *) false;; esac; }

# Tests the bit of SIGTERM in the signal masks, except for filters that catch it only to exit. `sigwait` clears that bit
# while it waits.
_survives() {
  while read -r _key _value; do
    case $_key$_value in
      Name:sort|Name:gzip|Name:xz|Name:pv) return 1;;
      SigBlk:*[4-7c-f]???|SigIgn:*[4-7c-f]???|SigCgt:*[4-7c-f]???) return 0;;
    esac
  done <"/proc/$1/status"
  _value=; read -r _value <"/proc/$1/wchan"; case $_value in *sigtimedwait*) ;; *) false;; esac
}

# Divides `_found` into `_savers`, the programs that survive SIGTERM, their `_children`, `_readers` and `_others`.
#
# A saver stops its own descendants, as it would after `exec`: it may need them while it saves, or forward the signal.
# Readers take the output of a saver or of a shell with a trap, which would die of SIGPIPE without them. A saver is no
# reader, and nor is a loop that runs one, since it would start the next.
# shellcheck disable=SC3013 # dash, bash and BusyBox all have -ef
_classify() {
  for _pid in $_found; do
    if _is_alive $_pid && _has "$_savers $_children" $_parent; then _children="$_children $_pid"; continue; fi
    _survives $_pid || continue
    if _is_shell $_pid; then _traps="$_traps $_pid"; continue; fi
    _savers="$_savers $_pid"
    while _has "$_found" $_pid && _is_alive $_pid; do _callers="$_callers $_pid" _pid=$_parent; done
  done
  set -- $_savers $_traps
  while [ $# -gt 0 ]; do
    for _pid in $_found; do
      _input=/proc/$_pid/fd/0
      [ -p $_input ] && ! _has "$_callers $_children" $_pid || continue
      [ $_input -ef /proc/$1/fd/1 ] || [ $_input -ef /proc/$1/fd/2 ] || continue
      _has "$_readers" $1 || _writers="$_writers $1"
      _has "$_readers" $_pid || { _readers="$_readers $_pid"; set -- "$@" $_pid; }
    done
    shift
  done
  for _pid in $_found; do _has "$_savers $_children $_readers" $_pid || _others="$_others $_pid"; done
}

# Another group of this session is not stopped: job control would take that for its end, and as an orphan it gets SIGHUP.
_stop() {
  _is_alive $$; _own_group=$_group _own_session=$_session
  _is_alive $1 && { [ $_group = $_own_group ] || [ $_session != $_own_session ]; } && kill -STOP $1
}

# Nothing shows whether a trap will forward the signal. But a stopped process keeps only one pending SIGTERM, so the
# savers are stopped until the shells have ended or wait again. That is checked twice, as reading /proc is not atomic.
_pause() {
  for _pid in $_savers; do _stop $_pid && _paused="$_paused $_pid"; done
  for _pid in $_paused; do while _is_alive $_pid && [ $_state != T ] && _tick; do :; done; done
}
_await_traps() {
  _quiet=0
  while [ $_quiet -lt 2 ] && _tick; do
    _quiet=$((_quiet + 1)); _find
    for _pid in $_found; do
      ! _has "$_savers $_children $_readers $_held" $_pid && _is_alive $_pid || continue
      _has "$_others" $_pid && [ $_state = S ] || _quiet=0
    done
  done
}

# shellcheck disable=SC2254 # the second argument is a pattern
_has_mask() { while read -r _key _value; do case $_key$_value in $2) return 0;; esac; done <"/proc/$1/status"; false; }

# At SIGTERM, bash runs an EXIT trap without waiting for its foreground program, so it is stopped until those that are
# `_saving` have ended. The masks are, in this order:
#
# - SIGTERM. A program that ignores it saves nothing, and may end only after the shell.
# - SIGQUIT and SIGINT. `&` makes a program ignore both, and bash itself always ignores the first. A shell is not stopped
#   for a program in its background, which may wait for what a TERM trap does.
# - SIGVTALRM, which bash catches only with an EXIT trap.
_hold_exit_traps() {
  for _saver in $_savers; do
    _has_mask $_saver 'SigIgn:*[4-7c-f]???' && continue
    _saving="$_saving $_saver" _pid=$_saver
    while _is_alive $_pid && _pid=$_parent && _has "$_found" $_pid; do
      _has_mask $_saver 'SigIgn:*[4-7c-f]' && ! _has_mask $_pid 'SigIgn:*[2367abef]' && break
      _has_mask $_pid 'SigCgt:*[2367abef]??????' && _stop $_pid && _held="$_held $_pid"
    done
  done
}

# Signals the command or, if that is a shell, all descendants, and lists them in `_awaited` for `_await`. Shells come
# before their children, so that none goes on to its next line.
_terminate() {
  _is_shell $! || { kill -TERM $!; return; }
  trap '' TERM
  _ticks=0; _find; _awaited=$_found; _classify
  [ -z "$_traps" ] || { _hold_exit_traps; _pause; }
  kill -TERM $_others $_savers
  [ -z "$_paused" ] || { _await_traps; kill -CONT $_paused; }
  [ -z "$_held" ] || { _await $_saving; kill -CONT $_held; }
  _await $_savers; _finish $_children
  _await $_writers $_children; _finish $_readers
}
