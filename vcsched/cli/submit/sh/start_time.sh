# Finds the time from which the pod's limit counts. The kubelet makes this folder then, before it pulls the image.
_began=$(date -r /vcsched +%s) || fail "--signal needs date in the image"
