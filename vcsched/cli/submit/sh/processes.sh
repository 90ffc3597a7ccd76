# Finds the processes of the container, and waits for them. This reads /proc, since an image may have no `ps`.

_has() { case " $1 " in *" $2 "*) ;; *) false;; esac; }

# Also sets the state, parent, group and session of the process.
_is_alive() {
  read -r _stat <"/proc/$1/stat" && set -- ${_stat##*) } && _state=$1 _parent=$2 _group=$3 _session=$4 &&
  [ "$1" != Z ]
}

# Adds all descendants but the launcher's `_helpers` to `_found`, parents first. A process group would miss what
# `timeout` or `setsid` starts.
_find() {
  _more=1
  while [ -n "$_more" ]; do
    _more=
    for _pid in /proc/[0-9]*; do
      _pid=${_pid#/proc/}
      ! _has "$_helpers $_found" $_pid && _is_alive $_pid && _has "$$ $_found" $_parent && _found="$_found $_pid" _more=1
    done
  done
}

# Fails after 3 seconds of `_ticks`: the time for a trap to forward a signal, and for a child to end after its program.
_tick() { _ticks=$((_ticks + 1)); sleep 0.1 || { _ticks=$((_ticks + 9)); sleep 1; }; [ $_ticks -lt 30 ]; }
_await() { for _pid; do while _is_alive $_pid; do _tick; done; done; }

# Waits for a child and sets `_status`. A trap that interrupts this sets `_again`. If its signal came just after the
# child's end, the shell has forgotten the child and reports 127, so the status of the wait before stands.
_wait() {
  _again='' _last_status=$_status; ! kill -0 $1 || _last_status=127
  wait $1; _status=$?; [ $_status != 127 ] || _status=${_last_status:-127}
}

# Signals processes unless they soon end by themselves.
_finish() { _ticks=0; for _pid; do while _is_alive $_pid; do _tick || { kill -TERM "$@"; return; }; done; done; }
