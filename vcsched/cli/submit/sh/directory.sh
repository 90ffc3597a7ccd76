# Takes a sent script out of a working directory that the user cannot write to. Links keep relative paths to the image's
# files valid, except to system directories, whose names a script may want for its own.
if [ -n "$_is_sent" ]; then
  if [ ! -w . ] && mkdir -p /vcsched/.work; then
    for _entry in * .[!.]*; do
      case $PWD$_entry in /bin|/dev|/etc|/lib|/media|/run|/sys|/var) continue;; esac
      [ ! -e "$_entry" ] || ln -s "${PWD%/}/$_entry" /vcsched/.work
    done
    cd /vcsched/.work || :
  fi
  [ "$SLURM_SUBMIT_DIR" != /vcsched ] || SLURM_SUBMIT_DIR=$PWD
fi
