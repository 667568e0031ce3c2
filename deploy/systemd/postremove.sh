#!/bin/sh
# Makes systemd forget the unit. Even a purge keeps the user, the data and the secret: they may be a cluster's last copy.
set -e
if [ -d /run/systemd/system ] && command -v systemctl >/dev/null; then
  systemctl daemon-reload || true
fi
if [ "$1" = purge ] && [ -d /var/lib/ringmaster ]; then
  echo "The node's data remains in /var/lib/ringmaster."
fi
