# The metrics endpoint (host:port) of every worker. The default port is 9324; --metrics-address changes it.
- targets:
    - '127.0.0.1:9324'
