apiVersion: v2
name: ringmaster
description: Replicated actors for Go
type: application
version: 0.8.0
appVersion: 0.8.0-dev
# Pods wait before they stop (preStop.sleep).
kubeVersion: ">=1.30.0-0"
home: https://github.com/ringmaster/ringmaster
