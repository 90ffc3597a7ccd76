# Sends the signal `_warning` when `_lead_s` seconds of the time limit are left: to the command, or if `_is_for_tasks`
# to the steps that run. The limit is read here, since `update` may have changed it.
_warn() {
  [ -n "$_is_for_tasks" ] || { kill -$_warning $_child; return; }
  for _file in /vcsched/.slurm/steps/*; do kill -ALRM ${_file##*/}; done
}
if [ "${VCSCHED_TIME%s}" -gt $_lead_s ] 2>/dev/null; then
  _delay_s=$((_began + ${VCSCHED_TIME%s} - _lead_s - $(date +%s)))
  trap '_again=1; _warn 2>/dev/null' ALRM
  (
    trap '' HUP INT QUIT USR1 USR2; trap 'kill $!; exit' TERM
    sleep $((_delay_s > 1 ? _delay_s : 1)) & wait $! && kill -ALRM $$
  ) >/dev/null 2>&1 & _timer=$!
  _helpers="$_helpers $_timer"
fi
