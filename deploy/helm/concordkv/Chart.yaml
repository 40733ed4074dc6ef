apiVersion: v2
name: concordkv
description: A distributed, strongly consistent key-value store that speaks the etcd v3 API
type: application
version: 1.2.1
appVersion: 1.2.1
kubeVersion: ">=1.27.0-0"
