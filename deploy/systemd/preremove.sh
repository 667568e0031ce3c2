#!/bin/sh
# Stops and disables the node before a removal, but not before an upgrade.
set -e
# dpkg passes the action, and RPM the number of versions that will remain.
case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac
command -v systemctl >/dev/null || exit 0

if [ -d /run/systemd/system ]; then
  systemctl stop ringmaster.service || [ $? = 5 ] # systemd doesn't know the unit
fi
systemctl --no-reload disable ringmaster.service || true
