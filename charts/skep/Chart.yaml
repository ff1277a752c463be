apiVersion: v2
name: skep
description: Runs Skep managers and workers on the nodes of a Kubernetes cluster
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: '>=1.26.0-0'
