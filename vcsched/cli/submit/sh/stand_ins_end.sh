# Fails the job for the reason that a stand-in has left, whatever the script has made of that program's exit code.
[ -z "$_killer" ] || kill $_killer
for _file in /vcsched/.slurm/refused /vcsched/.slurm/unstarted; do
  [ -s $_file ] || continue
  case $_file:$_status in */refused:*|*:0) _status=1;; esac
  cat $_file; [ -z "$_log" ] || cat $_file >>"$_log"; break
done
