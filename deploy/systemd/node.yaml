# Settings of this machine's node; 'ringmaster config example' lists all.
# After a change: ringmaster config check /etc/ringmaster/node.yaml && systemctl restart ringmaster
data-dir: /var/lib/ringmaster

# The default is half of the machine's memory, or four fifths of the unit's MemoryMax.
# memory: 4GiB

# A cluster on several machines also needs these, and certificates in certs-dir:
# name: n1
# listen: 0.0.0.0:7420
# advertise: 10.0.0.5
# certs-dir: /etc/ringmaster/certs
# expect: 3
# join: [10.0.0.5:7422, 10.0.0.6:7422, 10.0.0.7:7422]
