# The metrics endpoint (host:port) of every manager. The default port is 9323; --metrics-address changes it.
- targets:
    - '127.0.0.1:9323'
