# Keeps a pod that Kubernetes has replaced from writing over the work of its successor.
#
# Each rank has a record in a writable folder of the `_volumes`. It names the pod that has started last, followed
# by `ended` once that can write no more. A pod that finds another name there kills its program. A missing or empty
# record says nothing, so that a user who deletes it ends no job.
#
# The record has the job's name and not its UID, so a job that is deleted and submitted again replaces the old pods too.
# A job with a random name keeps a second record under its fingerprint (resubmission.py), unless it is a renamed copy.

_keys=$VCSCHED_JOB
[ "${VCSCHED_FINGERPRINT#*-}" != "${VCSCHED_JOB##*-}" ] || _keys="$_keys ${VCSCHED_FINGERPRINT%-*}"

_read_record() { _record=$_prefix$1-$JOB_COMPLETION_INDEX _holder='' _rest=; read -r _holder _rest <"$_record"; }
_is_ours() { [ "${_holder:-$VCSCHED_POD}" = "$VCSCHED_POD" ]; }
_is_superseded() { for _key in $_keys; do _read_record $_key; _is_ours || return 0; done; false; }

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
  _signal_all KILL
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

# Takes the records in the first of these folders that is writable. A link that the search finds may lead off the volume.
# Sets `_inherited` to the keys whose records existed, and `_former` to an earlier pod that may still run.
_claim_in() {
  for _folder; do
    _prefix=${_folder%/}/.vcsched-fence-$VCSCHED_NAMESPACE. _inherited='' _former=
    case $_folder in */) [ ! -L "${_folder%/}" ] || continue;; esac
    for _key in $_keys; do
      _read_record $_key
      echo "$VCSCHED_POD" >"$_record" || continue 2
      [ -z "$_holder" ] || { _inherited="$_inherited $_key"; [ -n "$_rest" ] || _former=$_holder; }
    done
    return 0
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

# The record stays if an earlier pod may still have to find it.
_release() {
  [ -n "$_watcher" ] || return 0
  kill -KILL $_watcher
  for _key in $_keys; do
    _read_record $_key; _is_ours || continue
    case "$_inherited " in *" $_key "*) echo "$VCSCHED_POD ended" >"$_record";; *) rm -f "$_record";; esac
  done
}

if ! command -v sleep >/dev/null; then
  echo "vcsched: this pod has no fence, since the image has no sleep" >&2
elif ! _claim 2>/dev/null; then
  echo "vcsched: this pod has no fence, since it finds no writable folder in $_volumes; name one with --log-dir," \
    "or mount the volume with :ro" >&2
else
  if [ -n "$_former" ]; then
    echo "vcsched: pod $_former has not recorded its end; in case it still runs, this one waits $_wait_s seconds" >&2
    trap 'kill $!; exit 143' TERM; sleep $_wait_s & wait $!
  fi
  _watch 2>/dev/null & _watcher=$!
  _helpers="$_helpers $_watcher"
  trap '_release 2>/dev/null' EXIT
fi
