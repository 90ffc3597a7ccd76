# Keeps a pod that Kubernetes has replaced from writing over the work of its successor.
#
# Each rank has a record in a writable folder of the `_volumes`. It names the pod that has started last, followed
# by `ended` once that can write no more. A pod that finds another name there kills its program. A missing or empty
# record says nothing, so that a user who deletes it ends no job.
#
# The record has the job's name and not its UID, so a job that is deleted and submitted again replaces the old pods too.
#
# A job with a random name has a second record, the `_dated` one. Its name has the job's fingerprint and the time of its
# submission (resubmission.py). All identical jobs that were submitted before VCSCHED_SUCCEEDS have ended or been deleted,
# so a pod takes over their dated records. The margin `_apart_s` spares jobs that were submitted together.

_is_replaced_in() { _holder=; read -r _holder _rest <"$1"; [ "${_holder:-$VCSCHED_POD}" != "$VCSCHED_POD" ]; }
_is_superseded() { _is_replaced_in "$_record" || { [ -n "$_dated" ] && _is_replaced_in "$_dated"; }; }

# Signals everything but the watcher, parents first, and again until no process is new. `tee` writes to the volume too.
_signal_all() (
  read -r _self _rest </proc/self/stat; _helpers="$_self $_watcher" _found=
  while _before=$_found; _find; [ "$_found" != "$_before" ]; do kill -$1 $_found; done
)

# Children come first, or a shell with job control would see them stopped.
_resume() {
  _helpers=$_watcher _found=; _find; set --
  for _pid in $_found; do set -- $_pid "$@"; done
  kill -CONT "$@"
}

_enforce() {
  _is_superseded || return 0
  echo "vcsched: pod $_holder has replaced this one, so its program is killed"
  _signal_all KILL; _was_killed=1
}

# A node that is cut off from the volume cannot read the record, and its program would write before it is killed once
# the volume returns. So the program is paused when a read has taken `_patience` polls, until a later one is prompt.
_watch() {
  trap '' HUP INT QUIT TERM USR1 USR2
  read -r _watcher _rest </proc/self/stat; _reader=none _polls=0 _is_paused=
  while sleep $_poll_s >/dev/null; do
    if _is_alive $_reader; then
      _polls=$((_polls + 1))
      [ $_polls = $_patience ] && [ -z "$_is_paused" ] || continue
      _signal_all STOP; _is_paused=1
      echo "vcsched: the program is paused until the volume at ${_record%/*} answers again"
    else
      wait
      [ $_polls != 0 ] || [ -z "$_is_paused" ] || { echo "vcsched: the program goes on"; _resume; _is_paused=; }
      _polls=0; _enforce & _reader=$!
    fi
  done
}

# Takes the record in the first of these folders that is writable. A link that the search finds may lead off the volume.
_claim_in() {
  for _folder; do
    _record=${_folder%/}/.vcsched-fence-$VCSCHED_NAMESPACE.$VCSCHED_JOB-$JOB_COMPLETION_INDEX _former='' _has_ended=
    case $_folder in */) [ ! -L "${_folder%/}" ] || continue;; esac
    read -r _former _has_ended <"$_record"
    echo "$VCSCHED_POD" >"$_record" && return
    [ -s "$_record" ] || rm -f "$_record" # a full volume takes an empty file
  done
  false
}

# A user's own folder, such as /data/ada or /data/users/ada, may be named only inside the program, and not among
# the `_folders` that the job names.
_claim() {
  eval "_claim_in $_folders" && return
  eval "set -- $_volumes"
  for _volume; do
    _claim_in "$_volume"/*/ && return
    for _top in "$_volume"/*/; do [ ! -L "${_top%/}" ] && _claim_in "$_top"*/ && return; done
  done
  false
}

# Calls $1 with each further record that a pod of an earlier job may watch. A job of this name may have used another
# volume. Dated records are not sought in all `_folders`, because one may hold the millions of files of a data set.
_for_earlier() {
  _action=$1; eval "set -- $_folders"
  # shellcheck disable=SC3013 # POSIX has -ef since 2024, and dash, bash and BusyBox had it before
  for _folder; do _file=${_folder%/}/${_record##*/}; [ "$_file" -ef "$_record" ] || $_action "$_file"; done
  [ -n "$VCSCHED_FINGERPRINT" ] || return 0
  eval "set -- $_volumes"
  for _folder in "${_record%/*}" "$@"; do
    for _file in "${_folder%/}/$_identical"-*; do
      _time=${_file##*/"$_identical"-}
      [ "${_time%%-*}" -le $((VCSCHED_SUCCEEDS - _apart_s)) ] && $_action "$_file"
    done
  done
}
_take_over() {
  _is_replaced_in "$1" && [ -z "$_rest" ] || return 0
  _predecessor=$_holder
  [ -w "$1" ] || rm -f "$1" # another user's
  echo "$VCSCHED_POD" >"$1" || echo "vcsched: the fence cannot stop pod $_holder, since $1 cannot be overwritten"
}
_mark_ended() { read -r _holder <"$1" && [ "$_holder" = "$VCSCHED_POD" ] && echo "$VCSCHED_POD ended" >"$1"; }

_claim_dated() {
  [ -n "$VCSCHED_FINGERPRINT" ] || return 0
  _identical=.vcsched-fence-v1-$VCSCHED_FINGERPRINT-$JOB_COMPLETION_INDEX
  _dated=${_record%/*}/$_identical-$VCSCHED_SUBMITTED-$VCSCHED_JOB
  echo "$VCSCHED_POD" >"$_dated" || _dated=
}

# A record stays if an earlier pod may still have to find it.
_release() {
  [ -n "$_watcher" ] || return 0
  kill -KILL $_watcher
  ! _is_replaced_in "$_record" || return 0
  if [ -n "$_former" ]; then echo "$VCSCHED_POD ended" >"$_record"; else rm -f "$_record"; fi
  [ -z "$_dated" ] || rm -f "$_dated"
}

if ! command -v sleep >/dev/null; then
  echo "vcsched: this pod has no fence, since the image has no sleep" >&2
elif ! _claim 2>/dev/null; then
  echo "vcsched: this pod has no fence, since it finds no writable folder in $_volumes; name one with --log-dir," \
    "or mount the volume with :ro" >&2
else
  { _claim_dated; _for_earlier _take_over; } 2>/dev/null
  [ -z "$_former" ] || [ -n "$_has_ended" ] || _predecessor=$_former
  if [ -n "$_predecessor" ]; then
    echo "vcsched: pod $_predecessor has not recorded its end; in case it still runs, this one waits $_wait_s seconds" >&2
    trap 'kill $!; exit 143' TERM; sleep $_wait_s & wait $!
    if _is_superseded 2>/dev/null; then echo "vcsched: pod $_holder has replaced this one" >&2; exit 137; fi
    _for_earlier _mark_ended 2>/dev/null
  fi
  _watch 2>/dev/null & _watcher=$!
  _helpers="$_helpers $_watcher"
  trap '_release 2>/dev/null' EXIT
fi
