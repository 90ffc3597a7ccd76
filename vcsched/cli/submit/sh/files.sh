# Unpacks the files of --file. Their archive is in the variables that `_parts` names.
for _part in $_parts; do eval "printf %s \"\$$_part\""; done | base64 -d | tar -xzf - -C /vcsched ||
  fail "--file needs base64, tar and gzip in the image"
unset $_parts
