# Builds Debian and RPM packages from bin/ringmaster: make build package VERSION=0.1.0
name: ringmaster
arch: ${GOARCH}
platform: linux
version: ${VERSION}
maintainer: Ringmaster maintainers
description: Replicated actors for Go
homepage: https://github.com/ringmaster/ringmaster
license: Apache-2.0
section: database
# The modes don't depend on the umask of the checkout.
contents:
  - src: bin/ringmaster
    dst: /usr/bin/ringmaster
    file_info: {mode: 0755}
  - src: deploy/systemd/ringmaster.service
    dst: /usr/lib/systemd/system/ringmaster.service
    file_info: {mode: 0644}
  - src: deploy/systemd/sysusers.conf
    dst: /usr/lib/sysusers.d/ringmaster.conf
    file_info: {mode: 0644}
  - src: deploy/systemd/node.yaml
    dst: /etc/ringmaster/node.yaml
    type: config|noreplace
    file_info: {mode: 0644}
  - src: deploy/systemd/needrestart.conf
    dst: /etc/needrestart/conf.d/ringmaster.conf
    type: config|noreplace
    file_info: {mode: 0644}
    packager: deb
scripts:
  postinstall: deploy/systemd/postinstall.sh
  preremove: deploy/systemd/preremove.sh
  postremove: deploy/systemd/postremove.sh
# Nodes verify backup stores, webhooks and OIDC issuers with the system's CAs.
recommends: [ca-certificates]
# The scripts need systemd-sysusers and install.
overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers | systemd-sysusers]
  rpm:
    depends: [/bin/sh, /usr/bin/systemd-sysusers, coreutils]
