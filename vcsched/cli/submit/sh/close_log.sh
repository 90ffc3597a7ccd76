# Outlives `tee`, or the last lines would be lost. The wait is bounded, as a process left behind keeps the pipe open.
(sleep 5; kill -KILL $_tee) >/dev/null &
wait $_tee; kill -KILL $!
