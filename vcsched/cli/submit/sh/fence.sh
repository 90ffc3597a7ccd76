# Keeps a pod that Kubernetes has replaced from writing over the work of its successor.
#
# Each rank has a record in a writable folder of the `_volumes`. It names the pod that has started last, followed
# by `ended` once that can write no more. A pod that finds another name there kills its program. A missing or empty
# record says nothing, so that a user who deletes it ends no job.
#
# The record has the job's name and not its UID, so a job that is deleted and submitted again replaces the old pods too.
#
# Jobs with random names also read a `_shared` record, named by their fingerprint (resubmission.py). It has a pod's name,
# the time when its job was submitted, and a role. A `successor` found no unfinished identical job at that time, so all
# earlier jobs must be over. The role becomes `ended` with the pod. The margin `_apart_s` spares jobs that were
# submitted together.

_read_shared() { _holder='' _time=0 _role=; [ -n "$_shared" ] && read -r _holder _time _role <"$_shared"; }
_has_successor() { _read_shared && [ "$_role" != peer ] && [ "$_time" -ge $((VCSCHED_SUBMITTED + _apart_s)) ]; }
_write_shared() { echo "$VCSCHED_POD $VCSCHED_SUBMITTED $1" >"$_shared"; }
# Any other job fills a missing record as a `peer`, which stops nobody. A successor then knows that it may still run.
# It must neither overwrite a successor's record, nor return one that `_release` has just removed.
_mark_shared() { [ -z "$_shared" ] || [ -e "$_shared" ] || ! _is_alive "${_watcher:-$$}" || (set -C; _write_shared peer); }
_is_replaced() { _holder=; read -r _holder _rest <"$_record"; [ "${_holder:-$VCSCHED_POD}" != "$VCSCHED_POD" ]; }
_is_superseded() { _is_replaced || _has_successor; }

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
  _is_superseded || { _mark_shared; return 0; }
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

# A later time at the start means that this Job was restored from a copy of its manifest; it then ignores the record.
# Sets `_predecessor` to a pod of an earlier job that may still run.
_claim_shared() {
  _shared=${VCSCHED_FINGERPRINT:+${_record%/*}/.vcsched-fence-v1-$VCSCHED_FINGERPRINT-$JOB_COMPLETION_INDEX}
  if _has_successor; then _shared=; fi
  [ -n "$_shared" ] && [ -n "$VCSCHED_SUCCEEDS" ] || { _mark_shared; return 0; }
  _was_held=$_holder
  if [ "$_time" -le $((VCSCHED_SUBMITTED - _apart_s)) ]; then
    [ "$_role" = ended ] || _predecessor=$_holder
  elif [ "$_role" = peer ]; then
    _was_held= # this pod does not stop that one
  fi
  [ -w "$_shared" ] || rm -f "$_shared" # another user's
  _write_shared successor
}

# A record stays if an earlier pod may still have to find it.
_release() {
  [ -n "$_watcher" ] || return 0
  kill -KILL $_watcher
  if _is_replaced; then :; elif [ -n "$_former" ]; then echo "$VCSCHED_POD ended" >"$_record"; else rm -f "$_record"; fi
  _read_shared && [ "$_holder" = "$VCSCHED_POD" ] || return 0
  if [ -n "$_was_held" ]; then _write_shared ended; else rm -f "$_shared"; fi
}

if ! command -v sleep >/dev/null; then
  echo "vcsched: this pod has no fence, since the image has no sleep" >&2
elif ! _claim 2>/dev/null; then
  echo "vcsched: this pod has no fence, since it finds no writable folder in $_volumes; name one with --log-dir," \
    "or mount the volume with :ro" >&2
else
  _claim_shared 2>/dev/null
  [ -z "$_former" ] || [ -n "$_has_ended" ] || _predecessor=$_former
  if [ -n "$_predecessor" ]; then
    echo "vcsched: pod $_predecessor has not recorded its end; in case it still runs, this one waits $_wait_s seconds" >&2
    trap 'kill $!; exit 143' TERM; sleep $_wait_s & wait $!
  fi
  _watch 2>/dev/null & _watcher=$!
  _helpers="$_helpers $_watcher"
  trap '_release 2>/dev/null' EXIT
fi
