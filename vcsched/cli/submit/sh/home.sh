# Replaces the HOME and USER that `submit` gives with those of the image, if that has the user with a writable home.
[ "$HOME" = /vcsched-home ] && [ -r /etc/passwd ] && _uid=$(id -u 2>/dev/null) &&
while IFS=: read -r _name _rest _id _rest _rest _home _rest; do
  [ "$_id" = "$_uid" ] && [ -d "$_home" ] && [ -w "$_home" ] || continue
  HOME=$_home; [ "$USER" != vcsched ] || USER=$_name; break
done </etc/passwd
