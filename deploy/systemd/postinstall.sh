#!/bin/sh
# Creates the user and its directory for certificates. A new node is not started, because it needs settings first.
# A running node is not restarted, because all machines of its cluster may be upgrading at once.
set -e
systemd-sysusers ringmaster.conf
install -d -o ringmaster -g ringmaster -m 0700 /etc/ringmaster/certs

# In a chroot or a container, systemd may be missing or not running.
if [ -d /run/systemd/system ] && command -v systemctl >/dev/null; then
  systemctl daemon-reload || true
  if [ "$(systemctl is-active ringmaster.service 2>/dev/null)" = active ]; then
    echo "The node still runs the previous program. Run 'systemctl restart ringmaster' on one machine at a time."
  fi
fi
